/** The errors of jobs as texts, which the site stores for its operators. */
import { inspect } from 'node:util';
import { sinkLimits } from '../../common/limits/sinks.ts';
import { printable } from '../../common/printable.ts';

/** Own code may throw anything, and an error of several addresses has only a code. */
export function problemOf(thrown: unknown): string {
  if (!(thrown instanceof Error)) return typeof thrown === 'string' ? thrown : inspect(thrown);
  return thrown.message || ('code' in thrown ? String(thrown.code) : thrown.name);
}

/** Through UTF-8, since a document takes no half of a surrogate pair. */
export const shortened = (problem: string): string =>
  Buffer.from(printable(problem.slice(0, sinkLimits.problemCharacters))).toString();

/** Proposes a definitions file for the files of a GraphQL schema: docs/guide/from-a-file.md. */
import type { Source } from 'graphql';
import { printable } from '../../../common/printable.ts';
import { lineColumns } from '../code.ts';
import { isModel } from './amplify-models.ts';
import { amplifyPlan } from './amplify-plan.ts';
import { plainPlan } from './plain-plan.ts';
import { Report } from './plan.ts';
import { planSource } from './plan-source.ts';
import { readSchema } from './schema.ts';

export interface SchemaProposal {
  /** It ends with the notes, as comments. */
  readonly definitions: string;
  readonly notes: readonly string[];
}

/** @throws {Error} a file has a syntax error, or there is nothing to define */
export function proposalOfSchema(sources: readonly Source[]): SchemaProposal {
  const schema = readSchema(sources);
  const report = new Report();
  const plan = [...schema.types.values()].some(isModel) ? amplifyPlan(schema, report) : plainPlan(schema, report);
  const notes = [
    ...section('Left out:', report.leftOut.lines()),
    ...section('To check:', report.hints.lines()),
    ...section('Next:', plan.nextSteps),
  ];
  return { definitions: `${planSource(plan)}\n${notes.map((line) => `// ${line}\n`).join('')}`, notes };
}

const section = (title: string, lines: readonly string[]): readonly string[] =>
  lines.length === 0 ? [] : [title, ...lines.flatMap((line) => wrapped(printable(line)))];

const fittingWords = new RegExp(String.raw`\S.{0,${lineColumns - 8}}(?= |$)|\S+`, 'g');

/** An indented line is a command, which stays whole. */
function wrapped(line: string): readonly string[] {
  if (line.startsWith(' ')) return [`  ${line}`];
  return (line.match(fittingWords) ?? []).map((part, at) => `${at === 0 ? '  ' : '    '}${part}`);
}

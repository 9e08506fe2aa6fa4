/** Loads a definitions file, in TypeScript or JavaScript, without a build. */
import { existsSync } from 'node:fs';
import { resolve } from 'node:path';
import * as graphql from 'graphql';
import type { Jiti } from 'jiti';
import { DefinitionError } from '../common/errors.ts';
import { checkDefinitions } from './check.ts';
import type { Definitions } from './definitions.ts';
import { describeFailure, placeOf } from './error-place.ts';
import * as helpers from './language.ts';

/** The file gets the copies that the server uses: graphql-js does not accept objects of another copy. */
const virtualModules = { tideline: helpers, graphql };

/**
 * @param file absolute, or relative to the working directory; undefined if no collection is defined
 * @throws {DefinitionError} if the file does not exist, fails to run, or exports invalid definitions
 */
export async function loadDefinitions(file: string | undefined): Promise<Definitions> {
  if (file === undefined) return checkDefinitions({});
  const path = resolve(file);
  if (!existsSync(path))
    throw new DefinitionError(`the definitions file ${path}, named by COLLECTIONS, does not exist`);
  const { createJiti } = await import('jiti');
  const jiti = createJiti(import.meta.url, {
    virtualModules,
    fsCache: false,
    moduleCache: false,
  });
  keepStacks(() => loadCompiler(jiti));
  let source: unknown;
  try {
    source = await jiti.import(path, { default: true });
  } catch (cause) {
    throw new DefinitionError(`the definitions file ${path} cannot be run: ${problemOf(cause)}`, { cause });
  }
  try {
    return checkDefinitions(source);
  } catch (cause) {
    if (!(cause instanceof DefinitionError)) throw cause;
    throw new DefinitionError(`${path}:\n${cause.message}`, { cause });
  }
}

function problemOf(cause: unknown): string {
  if (!(cause instanceof Error)) return String(cause);
  const missing =
    /^(\w+) is not defined$/.exec(cause.message) ??
    /^\(0 ?, ?_tideline\.(\w+)\) is not a function$/.exec(cause.message);
  const name = missing?.[1];
  if (name === undefined) return describeFailure(cause);
  const at = placeOf(cause);
  const known = Object.keys(helpers).sort();
  if (known.includes(name)) return `${name} is not defined${at}: import it from 'tideline'`;
  const typed = name.toLowerCase();
  const meant = known.find(
    (helper) => helper.toLowerCase().startsWith(typed) || typed.startsWith(helper.toLowerCase()),
  );
  const guess = meant === undefined ? '' : ` did you mean ${meant}?`;
  return `${name} is not defined${at}:${guess} 'tideline' has ${known.join(', ')}`;
}

/** jiti loads its compiler, Babel, with the first file that it compiles. */
const loadCompiler = (jiti: Jiti) => jiti.transform({ source: '', filename: 'empty.ts' });

/**
 * Babel replaces `Error.prepareStackTrace` and raises `Error.stackTraceLimit` to 50, which makes every later error
 * slower: undo that.
 */
function keepStacks(work: () => void): void {
  const { prepareStackTrace, stackTraceLimit } = Error;
  try {
    work();
  } finally {
    Object.assign(Error, { prepareStackTrace, stackTraceLimit });
  }
}

/** Finds misspelt keypaths before a command writes: a negated comparison of one holds for every document. */

import { isRecord } from '../../common/is-record.ts';
import { idField, laterNames } from '../../definitions/names.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import { definitionOf } from './definition.ts';
import { type Field, memberOf, storedKey } from './fields.ts';
import { shown } from './notation.ts';
import { countMatches, type ManyWrites } from './write-many.ts';

/**
 * Looks at the keypaths that are not defined, and that no document has. One that is being set is new, unless it is the
 * typed API's name of another field.
 * @returns why the work is refused
 */
export async function unknownPathIn(work: Omit<ManyWrites, 'onProgress'>): Promise<string | undefined> {
  const { server, collection, where, set = {} } = work;
  const paths = [...new Set([...negatedPaths(where, false), ...Object.keys(set)])].filter((path) => path !== '_id');
  const definition = paths.length === 0 ? undefined : await definitionOf(server, collection, () => {});
  if (definition === undefined) return undefined;
  const fields = Object.entries(definition.fields ?? {});
  for (const path of paths.filter((each) => !isDefined(definition, each))) {
    const [meant] =
      fields.find(
        ([key, field]) => field.kind === 'reference' && [key, ...laterNames(field)].map(idField).includes(path),
      ) ?? [];
    if (meant === undefined && Object.hasOwn(set, path)) continue;
    if ((await countMatches({ server, collection, where: { path, exists: true } })) > 0) continue;
    const remedy = meant === undefined ? `choose from ${fields.map(([key]) => key).join(', ')}` : `write ${meant}`;
    return `${shown(path)} is no field of ${collection}, and no document has it: ${remedy}`;
  }
  return undefined;
}

function* negatedPaths(filter: unknown, isNegated: boolean): Generator<string> {
  if (!isRecord(filter)) return;
  const { path, and, or, not } = filter;
  // A test of `exists` expects documents without the field.
  if (typeof path === 'string' && !('exists' in filter) && isNegated !== 'ne' in filter) yield path;
  for (const member of [and, or].flat()) yield* negatedPaths(member, isNegated);
  yield* negatedPaths(not, !isNegated);
}

function isDefined(definition: Field, keypath: string): boolean {
  let field: Field | undefined = definition;
  for (const key of parseKeypath(keypath, 'path'))
    if (field?.kind !== 'json') field = memberOf(field, storedKey(field, key));
  return field !== undefined;
}

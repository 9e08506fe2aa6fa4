/** A negated comparison of a misspelt keypath holds for every document, so a command that writes looks for such keypaths first. */
import { idField } from '../../definitions/names.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import { definitionOf, type Field, memberOf } from './fields.ts';
import { shown } from './notation.ts';
import { isRecord } from './server.ts';
import { countMatches, type ManyWrites } from './write-many.ts';

/** @returns why the filter is refused: it negates a keypath that is not defined, is in no document, and is not being set */
export async function unknownPathIn(work: Omit<ManyWrites, 'onProgress'>): Promise<string | undefined> {
  const { server, collection, where, set = {} } = work;
  const paths = [...new Set(negatedPaths(where, false))].filter((path) => path !== '_id' && !Object.hasOwn(set, path));
  const definition = paths.length === 0 ? undefined : await definitionOf(server, collection, () => {});
  if (definition === undefined) return undefined;
  for (const path of paths.filter((each) => !isDefined(definition, each))) {
    if ((await countMatches({ server, collection, where: { path, exists: true } })) > 0) continue;
    const fields = Object.entries(definition.fields ?? {});
    const [meant] = fields.find(([key, { renamed = key }]) => path === renamed || path === idField(renamed)) ?? [];
    const remedy = meant === undefined ? `choose from ${fields.map(([key]) => key).join(', ')}` : `write ${meant}`;
    return `--where: ${shown(path)} is no field of ${collection}, so its condition holds for every document: ${remedy}`;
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
  for (const key of parseKeypath(keypath, '--where')) if (field?.kind !== 'json') field = memberOf(field, key);
  return field !== undefined;
}

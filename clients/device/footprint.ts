/**
 * The footprint of an operation: the documents that it writes, and those that they reference. It decides which
 * operations may overtake each other.
 */
import { idsIn } from '../../definitions/reference-paths.ts';
import { memberAt } from '../../definitions/required.ts';
import { definedFields, referenceIn } from '../../definitions/values.ts';
import { attachmentsCollection } from '../../replica/values/collections.ts';
import type { Footprint } from './engine-types.ts';
import type { ByDocument } from './keyed.ts';
import type { Ground } from './reader.ts';
import type { IdRead } from './reads.ts';
import type { Slot } from './row.ts';

/** A larger operation keeps its place among all others. */
const mostDocuments = 200;

export const keyOf = ({ collection, id }: IdRead): string => `${collection} ${id}`;

/** The documents to which a row refers. */
export function targetsOf({ definitions }: Ground['api'], row: Slot): readonly IdRead[] {
  const definition = row && definitions.get(row.collection);
  if (!row || !definition) return [];
  return definedFields(definition).flatMap(({ path, field }) => {
    const [to, value] = [referenceIn(field)?.to, memberAt(row.fields, path)];
    const ids = Array.isArray(value) ? value.flatMap((one) => idsIn([], one)) : idsIn([], value);
    return to === undefined ? [] : ids.map((id) => ({ collection: to, id }));
  });
}

/**
 * The documents that an operation writes or references. If the creation of one is refused, the operation is refused
 * too.
 */
export function namedIn({ api }: Ground, writes: ByDocument<Slot>): readonly string[] {
  const named: string[] = [];
  writes.each((collection, id, after) => {
    for (const document of [{ collection, id }, ...targetsOf(api, after)]) named.push(keyOf(document));
  });
  return named;
}

/**
 * @param isCustom whether a resolver may do more than the device knows
 * @param replaced the documents in which it sets or removes a value
 * @returns undefined if it may touch anything
 */
export function footprintOf(
  { api, version }: Ground,
  writes: ByDocument<Slot>,
  isCustom: boolean,
  replaced: readonly IdRead[],
): Footprint | undefined {
  const [changes, decides, needs] = [new Set<string>(), new Set<string>(), new Map<string, IdRead>()];
  let decidesRights = false;
  writes.each((collection, id, after) => {
    if (collection === attachmentsCollection) return;
    const before = version.rows(collection).get(id);
    const targets = [...targetsOf(api, before), ...targetsOf(api, after)];
    changes.add(keyOf({ collection, id }));
    if (!before || !after) decides.add(keyOf({ collection, id }));
    for (const target of targets) needs.set(keyOf(target), target);
    decidesRights ||= api.definitions.get(collection)?.decidesRights === true;
  });
  for (const { collection, id } of needs.values()) {
    if (changes.size + needs.size > mostDocuments) return undefined;
    for (const target of targetsOf(api, version.rows(collection).get(id))) needs.set(keyOf(target), target);
  }
  if (decidesRights || changes.size === 0 || changes.size > mostDocuments) return undefined;
  const overwritten = new Set([...decides, ...replaced.map(keyOf)]);
  const counts = [...changes].filter((row) => !overwritten.has(row));
  return { changes: [...changes], decides: [...(isCustom ? changes : decides)], counts, needs: [...needs.keys()] };
}

/** Random groupings of the documents of store.ts, and the groups of a fresh evaluation. */
import * as fc from 'fast-check';
import { type Group, Grouping, type GroupingDefinition } from '../../../replica/query/aggregates/grouping.ts';
import type { GroupsChange } from '../../../replica/query/live/live-aggregate.ts';
import type { StoredDocument } from '../../../replica/query/stored-document.ts';
import { canonicalJson } from '../../../replica/values/canonical-json.ts';
import { jsonFromValue } from '../../../replica/values/json.ts';
import type { Path } from '../../../replica/values/keypath.ts';
import type { Value } from '../../../replica/values/value.ts';

const paths = fc.constantFrom<Path>(['a'], ['b'], ['c', 'x'], ['counted']);

export const groupings: fc.Arbitrary<GroupingDefinition> = fc.record({
  groupBy: fc.array(paths, { maxLength: 2 }),
  compute: fc.array(
    fc.record({
      kind: fc.constantFrom('sum', 'avg', 'min', 'max', 'countValues'),
      path: paths,
      numbers: fc.constantFrom('floats', 'decimals', 'counts'),
    }),
    { maxLength: 4 },
  ),
});

export function groupsOf(documents: Iterable<StoredDocument>, definition: GroupingDefinition): readonly Group[] {
  const grouping = new Grouping(definition, false);
  for (const document of documents) grouping.add(document);
  return grouping.groups();
}

/**
 * Equal for groups that are the same to the last bit. A key may be a float or an integer of the same value, or an
 * object with its members in any order.
 */
export const spelt = (groups: readonly Group[]): readonly string[] =>
  groups.map(({ key, count, values }) => JSON.stringify([key.map(plain), count, values.map(jsonFromValue)]));

const plain = (value: Value): unknown =>
  JSON.parse(
    canonicalJson(
      JSON.parse(JSON.stringify(value, (_, member) => (typeof member === 'bigint' ? Number(member) : member))),
    ),
  );

/** The groups after a change, for a client that has only those before it. */
export function asClientOfGroups(groups: readonly string[], { changed, removed }: GroupsChange): readonly string[] {
  const keyOf = (group: string) => JSON.stringify(JSON.parse(group)[0]);
  const byKey = new Map(groups.map((group) => [keyOf(group), group]));
  for (const group of spelt(removed))
    if (!byKey.delete(keyOf(group))) throw new Error('a group is gone that was not there');
  for (const group of spelt(changed)) {
    if (byKey.get(keyOf(group)) === group) throw new Error('a group is listed that did not change');
    byKey.set(keyOf(group), group);
  }
  return [...byKey.values()];
}

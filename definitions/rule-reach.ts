/** What the read rules reach: the references that they follow, and the indexes that they need. */
import { unsettledPath } from '../replica/query/filters/merge-paths.ts';
import type { IndexDefinition } from '../replica/query/indexes/index-shape.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { sortedPath } from './field-comparison.ts';
import type { AccessRules, Comparison, Condition } from './rules.ts';

/** A reference of the documents of a collection. */
export interface Link {
  readonly collection: string;
  readonly path: Path;
}

/**
 * A condition of one field, and the references by which its rule got to that field's collection: the last one first.
 */
interface Reached {
  readonly condition: Comparison | Extract<Condition, { readonly kind: 'is' }>;
  readonly collection: string;
  readonly through: readonly Link[];
}

function* reachedBy(
  condition: Condition | undefined,
  collection: string,
  through: readonly Link[] = [],
): Generator<Reached> {
  if (condition === undefined) return;
  if ('conditions' in condition) {
    for (const member of condition.conditions) yield* reachedBy(member, collection, through);
  } else if (condition.kind === 'not') yield* reachedBy(condition.condition, collection, through);
  else yield { condition, collection, through };
  if (condition.kind === 'is')
    yield* reachedBy(condition.condition, condition.collection, [{ collection, path: condition.path }, ...through]);
}

/** The conditions of single fields in all the rules. */
export const conditionsIn = ({ read, create, update, remove }: AccessRules): readonly Reached['condition'][] =>
  [
    ...[...read, ...create, ...remove].map(({ where }) => where),
    ...update.flatMap(({ before, after }) => [before, after]),
  ].flatMap((whole) => Array.from(reachedBy(whole, ''), ({ condition }) => condition));

const reachedByReads = (collections: readonly CollectionDefinition[]): readonly Reached[] =>
  collections.flatMap(({ name, access }) => (access?.read ?? []).flatMap(({ where }) => [...reachedBy(where, name)]));

/** R3. By collection: the ways back from its documents to those whose read rule depends on them. */
export function waysBack(collections: readonly CollectionDefinition[]): ReadonlyMap<string, readonly Link[][]> {
  const ways = new Map<string, Link[][]>();
  for (const { condition, collection, through } of reachedByReads(collections)) {
    if (condition.kind !== 'is') continue;
    const way = [{ collection, path: condition.path }, ...through];
    ways.set(condition.collection, distinct([...(ways.get(condition.collection) ?? []), way]));
  }
  return ways;
}

/**
 * The declared indexes, and those of the rules: one for each reference that a read rule follows (R3), and one of the
 * unsettled documents wherever an index serves a read rule (R1, R2).
 */
export function withIndexesOfRules(
  collections: readonly CollectionDefinition[],
  declared: readonly IndexDefinition[],
): readonly IndexDefinition[] {
  const on = (collection: string, path: Path): IndexDefinition => ({ collection, fields: [{ kind: 'value', path }] });
  const names = new Set(
    declared.flatMap(({ collection, fields }) => fields.map(({ path }) => JSON.stringify({ collection, path }))),
  );
  const needed = reachedByReads(collections).flatMap(({ condition, collection }): readonly IndexDefinition[] => {
    const unsettled = on(collection, unsettledPath);
    if (condition.kind === 'is') return [on(collection, condition.path), unsettled];
    const keys = condition.path.filter((key) => typeof key === 'string');
    return names.has(JSON.stringify({ collection, path: sortedPath(keys, condition.fieldKind) })) ? [unsettled] : [];
  });
  return distinct([...declared, ...needed]);
}

const distinct = <Item>(items: readonly Item[]): Item[] => [
  ...new Map(items.map((item) => [JSON.stringify(item), item])).values(),
];

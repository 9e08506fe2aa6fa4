/** The unique keys of a collection: its unique fields and combinations, and the numbers of its sequences. */
import { invariant } from '../common/invariant.ts';
import { memoized } from '../common/memoized.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { sortedPath } from './field-comparison.ts';
import { fieldBelow, rootOf } from './values.ts';

export interface KeyField {
  readonly path: Path;
  readonly kind: string;
  /** As the typed API calls it, with dots for a field inside a map. */
  readonly name: string;
}

/** Fields whose values no two documents of a collection have in common. */
export interface UniqueKey {
  readonly collection: string;
  readonly fields: readonly KeyField[];
  /** Whether the last field is the number of a sequence, and the others are its `per`. */
  readonly isSequence: boolean;
}

export const uniqueKeysOf = memoized((definition: CollectionDefinition): readonly UniqueKey[] => {
  const { name: collection, unique = [], sequences = [] } = definition;
  const keyOf = (paths: readonly Path[], isSequence: boolean): UniqueKey => ({
    collection,
    fields: paths.map((path) => keyField(definition, path)),
    isSequence,
  });
  return [
    ...unique.map((paths) => keyOf(paths, false)),
    ...sequences.map(({ per, path }) => keyOf([...per, path], true)),
  ];
});

export const haveUniqueKeys = (collections: readonly CollectionDefinition[]): boolean =>
  collections.some((definition) => uniqueKeysOf(definition).length > 0);

function keyField(definition: CollectionDefinition, path: Path): KeyField {
  const along = path.map((_, depth) => fieldBelow(rootOf(definition), path.slice(0, depth + 1)));
  const kind = along.at(-1)?.kind;
  invariant(kind !== undefined, 'a key has only defined fields');
  return { path, kind, name: along.map((field, depth) => field?.renamed ?? path[depth]).join('.') };
}

/** The fields with which the index of a key begins. */
export const indexFieldsOf = ({ fields }: UniqueKey): readonly IndexField[] =>
  fields.map(({ path, kind }) => ({ kind: 'value', path: sortedPath(path, kind) }));

export const namesOf = ({ fields }: UniqueKey): readonly string[] => fields.map(({ name }) => name);

/** The unique keys of a collection: its unique fields and combinations, and the numbers of its sequences. */
import { invariant } from '../common/invariant.ts';
import { memoized } from '../common/memoized.ts';
import { formAt, pathAs, withoutForm } from '../replica/query/filters/fields.ts';
import type { IndexField } from '../replica/query/indexes/index-fields.ts';
import type { Form } from '../replica/values/forms.ts';
import type { Path } from '../replica/values/keypath.ts';
import type { CollectionDefinition } from './definitions.ts';
import { formOf } from './kinds.ts';
import { type DefinedField, fieldBelow, rootOf } from './values.ts';

export interface KeyField extends DefinedField {
  /** In which the key compares the values; undefined: as they are stored. */
  readonly form: Form | undefined;
  /** As the typed API calls it, with dots for a field inside a map. */
  readonly name: string;
}

/** Fields whose values no two documents of a collection have in common. */
export interface UniqueKey {
  readonly collection: string;
  readonly fields: readonly KeyField[];
  /** Whether the last field is the number of a sequence, and the others are its `per`. */
  readonly isSequence: boolean;
  /** @see Sequence.reserve */
  readonly reserve?: number | undefined;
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
    ...sequences.map(({ per, path, reserve }) => ({ ...keyOf([...per, path], true), reserve })),
  ];
});

export const haveUniqueKeys = (collections: readonly CollectionDefinition[]): boolean =>
  collections.some((definition) => uniqueKeysOf(definition).length > 0);

function keyField(definition: CollectionDefinition, declared: Path): KeyField {
  const path = withoutForm(declared);
  const along = path.map((_, depth) => fieldBelow(rootOf(definition), path.slice(0, depth + 1)));
  const field = along.at(-1);
  invariant(field !== undefined, 'a key has only defined fields');
  const name = along.map((each, depth) => each?.renamed ?? path[depth]).join('.');
  return { path, field, name, form: formAt(declared) ?? formOf(field.kind) };
}

/** The keypath at which the index of a key has a field. */
export const keyedPath = ({ path, form }: KeyField): Path => (form === undefined ? path : pathAs(path, form));

export const ignoresCase = ({ form }: KeyField): boolean => form === 'folded';

/** The fields with which the index of a key begins. */
export const indexFieldsOf = ({ fields }: UniqueKey): readonly IndexField[] =>
  fields.map((field) => ({ kind: 'value', path: keyedPath(field) }));

export const namesOf = ({ fields }: UniqueKey): readonly string[] => fields.map(({ name }) => name);

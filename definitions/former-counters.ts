/** Counters that documents still store where the definition has a plain number. */
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { nodeAt, shownType } from '../replica/crdt/node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { equalValues, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { memberAt } from './required.ts';
import { definedFields } from './values.ts';

const numberPaths = memoized((definition: CollectionDefinition) =>
  definedFields(definition).flatMap(({ path, field }) =>
    ['int', 'int64', 'uint64', 'float'].includes(field.kind) ? [path] : [],
  ),
);

/** Removes the counters to which an upsert gives another number. M20 would refuse it, and ask for an increment. */
export const countersBeforeUpsert = (
  definition: CollectionDefinition,
  { state }: StoredDocument,
  fields: ValueObject,
): readonly UpdateOperation[] =>
  numberPaths(definition)
    .filter((path) => {
      const given = memberAt(fields, path);
      const node = given === undefined ? undefined : nodeAt(state.root, path);
      return node !== undefined && shownType(node) === 'COUNTER' && !equalValues(valueAt(state, path), given);
    })
    .map((path) => ({ kind: 'remove', path }));

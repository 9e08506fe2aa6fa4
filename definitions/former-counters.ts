/** Counters that documents still store where the definition has a plain number, and the reverse. */
import { memoized } from '../common/memoized.ts';
import { valueAt } from '../replica/crdt/document.ts';
import { nodeAt, shownType } from '../replica/crdt/node.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { equalValues, type ValueObject } from '../replica/values/value.ts';
import type { CollectionDefinition } from './definitions.ts';
import { memberAt } from './required.ts';
import { definedFields, fieldsIn, holds } from './values.ts';

const numberKinds = ['int', 'int64', 'uint64', 'float'] as const;

/** The plain numbers, and the mapOfs that hold numbers or counters. */
const numberFields = memoized((definition: CollectionDefinition) =>
  definedFields(definition).filter(({ field }) => {
    if (field.kind === 'mapOf' && holds(field, 'counter')) return true;
    return field.kind !== 'map' && numberKinds.some((kind) => holds(field, kind));
  }),
);

/**
 * Lets the definition decide whether an upsert may change a number, as a device cannot tell how it is stored. An upsert
 * of another number into a counter fails. So a stored counter that is defined as a number is removed first, and a
 * stored number in a `mapOf` of counters becomes a counter.
 * @param isEarlier a backdated write may be older than the definition, and keeps its right to the number
 */
export function* countersBeforeUpsert(
  definition: CollectionDefinition,
  { state }: StoredDocument,
  fields: ValueObject,
  isEarlier: boolean,
): Generator<UpdateOperation> {
  for (const defined of numberFields(definition))
    for (const { path, field } of fieldsIn(defined, memberAt(fields, defined.path))) {
      const given = memberAt(fields, path);
      const node = given === undefined ? undefined : nodeAt(state.root, path);
      const isCounter = field.kind === 'counter';
      if (node === undefined || isCounter === (shownType(node) === 'COUNTER')) continue;
      const stored = valueAt(state, path);
      if (typeof stored !== 'number' || equalValues(stored, given)) continue;
      if (!isCounter) yield { kind: 'remove', path };
      else if (!isEarlier) yield { kind: 'replaceWithCounter', path };
    }
}

/** Lists what a write changes: keypaths, each with the operation that a rule must allow there. */
import type { AllowedOperations } from '../definitions/rules.ts';
import { conflictsOf, valueAt } from '../replica/crdt/document.ts';
import type { UpdateOperation } from '../replica/crdt/writes.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { isWithin, type Path } from '../replica/values/keypath.ts';
import { AttachmentToken, equalValues, isValueObject, type Value, type ValueObject } from '../replica/values/value.ts';

export interface Write {
  readonly kind: keyof AllowedOperations;
  readonly path: Path;
}

const setKind = (value: Value | undefined) => (value instanceof AttachmentToken ? 'setAttachment' : 'set');

export function writesOf(operations: readonly UpdateOperation[]): readonly Write[] {
  return operations.flatMap((operation, index): readonly Write[] => {
    const { kind, path } = operation;
    if (kind === 'increment') return [{ kind, path }];
    if (kind === 'set') return [{ kind: setKind(operation.value), path }];
    if (kind === 'replaceWithCounter' || kind === 'keep') return [{ kind: 'set', path }];
    // `set` of a number on a defined counter arrives as these two operations.
    const next = operations[index + 1];
    const isReset = next?.kind === 'set' && isWithin(next.path, path) && isWithin(path, next.path);
    return isReset ? [] : [{ kind, path }];
  });
}

/** The fields that an upsert changed. @param before undefined if the upsert created the document */
export function differences(
  before: StoredDocument | undefined,
  after: StoredDocument,
  fields: ValueObject,
): readonly Write[] {
  return leavesOf(fields).flatMap((path): readonly Write[] => {
    const value = valueAt(after.state, path);
    const isSame =
      before !== undefined &&
      equalValues(valueAt(before.state, path), value) &&
      retainedAt(before, path) === retainedAt(after, path);
    return isSame ? [] : [{ kind: setKind(value), path }];
  });
}

/** The keypaths that an upsert writes to: it merges objects, and replaces all other values. */
export const leavesOf = (fields: ValueObject, above: Path = []): readonly Path[] =>
  Object.entries(fields).flatMap(([key, value]) => {
    const path = [...above, key];
    return isValueObject(value) && Object.keys(value).length > 0 ? leavesOf(value, path) : [path];
  });

/** The keypaths within an object that an operation sets. */
export const leavesSetBy = (operation: UpdateOperation): readonly Path[] =>
  operation.kind === 'set' && isValueObject(operation.value) ? leavesOf(operation.value, operation.path) : [];

/**
 * The number of concurrent values that a field keeps beside the shown one. Writing the shown value again drops them.
 */
function retainedAt({ state }: StoredDocument, path: Path): number {
  let count = 0;
  for (const conflict of conflictsOf(state)) {
    if (isWithin(conflict.path, path) || isWithin(path, conflict.path)) count += conflict.retained.length;
  }
  return count;
}

/** D12. Keeps incomplete documents out of typed reads: they have no value for a non-null field. */
import { memoized } from '../common/memoized.ts';
import type { CollectionDefinition } from '../definitions/definitions.ts';
import { completeFilter } from '../definitions/non-null.ts';
import { compileFilter, type Filter } from '../replica/query/filters/filter.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';

/** A document with the definition of its collection, through which it is read. */
export interface TypedDocument {
  readonly definition: CollectionDefinition;
  readonly document: StoredDocument;
}

const testOf = memoized((definition: CollectionDefinition) => compileFilter(completeFilter(definition)));

export const isComplete = ({ definition, document }: TypedDocument): boolean =>
  !definition.nonNull || testOf(definition)(document);

/** Undefined if there is no document, or if it is incomplete. */
export function typedDocument(
  definition: CollectionDefinition,
  document: StoredDocument | undefined,
): TypedDocument | undefined {
  const typed = document && { definition, document };
  return typed && isComplete(typed) ? typed : undefined;
}

/** Holds for the complete documents among those of a filter. */
export function onlyComplete(definition: CollectionDefinition, filter: Filter | undefined): Filter | undefined {
  const complete = completeFilter(definition);
  return complete && filter ? { kind: 'and', filters: [filter, complete] } : (complete ?? filter);
}

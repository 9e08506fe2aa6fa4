/** The value of a `removed` event: a document with the last values that the subscriber could read. */
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { MapNode } from '../../replica/crdt/map-node.ts';
import { makeStamp } from '../../replica/crdt/stamp.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { TypedDocument } from '../nodes.ts';
import { ResolverDocument, resolverDocument } from './resolver-documents.ts';

/** Gives the member `id` of a removed document. */
export type IdOf = (typed: TypedDocument) => string;

const removed = new WeakSet<ResolverDocument>();

export function withoutValues(collection: string, id: string): StoredDocument {
  return { collection, id, state: MapNode.present(makeStamp(undefined, 0, '', 0, 0, true)) };
}

/**
 * A spread and the JSON of the result have only `_id` and `id`. Apps pass such events on as they are, also those that
 * they have read with `asAdmin`, and must not send values by accident.
 */
export function removedDocument(
  definition: CollectionDefinition,
  document: StoredDocument,
  idOf: IdOf,
): ResolverDocument {
  const typed = { definition, document };
  const ids = { _id: document.id, id: idOf(typed) };
  const own = Object.defineProperties(resolverDocument(typed), {
    _id: { value: ids._id, enumerable: true },
    id: { value: ids.id, enumerable: true },
    toJSON: { value: () => ids },
    [Symbol.for('nodejs.util.inspect.custom')]: { value: () => ({ ...ids, ...resolverDocument(typed).toJSON() }) },
  });
  removed.add(own);
  return own;
}

/** Whether a resolver returns a removal as another type than its collection's, such as one with the field `id`. */
export const isRemovalAs = (value: ResolverDocument, type: string): boolean =>
  removed.has(value) && ResolverDocument.typed(value).definition.type !== type;

/** Resolvers of `node` and `nodes`: objects by global id. */

import type { ApiNames } from '../definitions/api-names.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import { type Attachment, findAttachment, isAttachmentId } from '../uploads/records/attachments.ts';
import { type TypedDocument, typedDocument } from './complete.ts';
import { decodeGlobalId } from './global-ids.ts';
import { isOpenTo } from './open-collections.ts';
import type { SharedContext } from './shared-context.ts';

export type { TypedDocument };

export type Node = StoredDocument | TypedDocument | Attachment;

/** Undefined if nothing has the id, and also if the text is not an id. */
export function one(_: unknown, { id }: { readonly id: string }, context: SharedContext): Node | undefined {
  if (isAttachmentId(id)) return findAttachment(context.reader, id);
  const named = decodeGlobalId(id);
  if (named === undefined || !isOpenTo(context, named.collection)) return undefined;
  const document = context.reader.get(named.collection, named.id);
  if (document === undefined) return undefined;
  context.memory.hold(document);
  if (named.view === 'document') return document;
  const definition = context.definitions.get(named.collection);
  // The schema may not have the type of a collection with `api: false`.
  return definition === undefined || definition.api === false ? undefined : typedDocument(definition, document);
}

export const many = (_: unknown, { ids }: { readonly ids: readonly string[] }, context: SharedContext) =>
  ids.map((id) => one(undefined, { id }, context));

/** The GraphQL type of a node. */
export function typeOf(node: Node, names: ApiNames): string {
  // A type of the app may implement the interface too.
  if ('__typename' in node) return String(node.__typename);
  if ('definition' in node) return node.definition.type;
  return names.builtIn('state' in node ? 'Document' : 'Attachment');
}

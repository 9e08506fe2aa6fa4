/** Gives plain fields the form of a stored document, so that a command can try the server's functions on them. */
import { invariant } from '../../common/invariant.ts';
import { DraftWriter } from '../../replica/crdt/writers.ts';
import { DocumentDraft } from '../../replica/crdt/writes.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { ValueObject } from '../../replica/values/value.ts';

export function draftedDocument(collection: string, id: string, fields: ValueObject): StoredDocument {
  const draft = new DocumentDraft(undefined, new DraftWriter('', 0, 0));
  draft.upsert(fields, 'MERGE', () => false);
  invariant(draft.state !== undefined, 'an upsert leaves a document');
  return { collection, id, state: draft.state };
}

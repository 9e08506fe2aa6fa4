/** Sends an edit to the server, so that it counts once however often it is sent. */
import type { GraphQLAnswerError } from '../../../clients/connection/request-error.ts';
import type { Answer, Api } from '../api/client.ts';
import { asError, RequestError, unreachable } from '../api/errors.ts';
import { type Change, operationOf } from './edits/changes.ts';
import { type Problem, problemOf } from './edits/field-errors.ts';
import type { Field } from './edits/fields.ts';
import type { JsonMap } from './edits/json.ts';
import {
  createDocument,
  type ReadDocument,
  readDocument,
  type Snapshot,
  updateDocument,
  type Written,
} from './operations.ts';

export interface Save {
  readonly collection: string;
  /** Undefined for a creation. */
  readonly id: string | undefined;
  readonly base: Snapshot;
  readonly draft: JsonMap;
  readonly changes: readonly Change[];
  readonly key: string;
  /** Whether an attempt may have been applied. Until that is known, only the same request may follow. */
  readonly isInDoubt: boolean;
}

export type Outcome =
  | { readonly kind: 'saved'; readonly document: ReadDocument; readonly token: string }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] }
  | { readonly kind: 'unknown' };

const codesOfDoubt = [unreachable, 'OUTCOME_UNKNOWN', 'INTERNAL_SERVER_ERROR'];

export async function send(api: Pick<Api, 'request' | 'send'>, save: Save, root: Field): Promise<Outcome> {
  const refused = (errors: readonly GraphQLAnswerError[]): Outcome => ({
    kind: 'refused',
    problems: errors.map((error) => problemOf(error, save.changes, root)),
  });
  let isSent = false;
  try {
    const taken = save.id === undefined && !save.isInDoubt ? await takenId(api, save) : undefined;
    if (taken !== undefined) return refused([taken]);
    isSent = true;
    const { data, errors = [], extensions } = await write(api, save);
    const token = extensions?.causality?.token ?? '';
    if (data) return { kind: 'saved', document: data.written.document, token };
    const { isTemporary, code } = new RequestError(errors);
    return isTemporary && (save.isInDoubt || codesOfDoubt.includes(code)) ? { kind: 'unknown' } : refused(errors);
  } catch (error) {
    if (!(error instanceof RequestError)) return refused([asError(error)]);
    return isSent && (error.isTemporary || save.isInDoubt) ? { kind: 'unknown' } : refused(error.errors);
  }
}

/** An upsert would merge into the document that has the id. */
async function takenId(api: Pick<Api, 'request'>, { collection, draft: { _id: id } }: Save) {
  if (typeof id !== 'string' && typeof id !== 'number') return undefined;
  const { document } = await api.request(readDocument, { collection, id: String(id) });
  const message = 'another document has this id: choose another, or leave it out';
  return document === null ? undefined : { message, extensions: { argument: 'document._id' } };
}

function write(api: Pick<Api, 'send'>, { collection, id, base, draft, changes, key }: Save): Promise<Answer<Written>> {
  // Increments merge as they are, and so does a document with a generated id.
  const mayClash = id === undefined ? draft._id !== undefined : changes.some(({ kind }) => kind !== 'increment');
  // What the user had not seen stays as a conflict.
  const extensions = { idempotencyKey: key, ...(mayClash && { causality: { basedOn: base.token } }) };
  return id === undefined
    ? api.send(createDocument, { collection, document: draft }, { extensions })
    : api.send(updateDocument, { collection, id, operations: changes.map(operationOf) }, { extensions });
}

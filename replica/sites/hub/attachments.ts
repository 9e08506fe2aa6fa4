/** S21. Decides which attachments a spoke may have, and which it owes. */
import { linkedFileLimits, siteLimits } from '../../../common/limits/linked-sites.ts';
import { namedAttachments } from '../../crdt/attachments.ts';
import { type Delta, type DocumentName, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Steps } from '../../environment/turns.ts';
import {
  type AttachmentRight,
  awaitedCollection,
  awaitedId,
  debtorOf,
  owedCollection,
  owedId,
  type ReadState,
} from '../../hub-records/owed-attachments.ts';
import { storedDocument } from '../../query/stored-document.ts';
import type { Spoke } from '../../sites.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { attachmentsCollection } from '../../values/collections.ts';
import type { Value } from '../../values/value.ts';
import { attachmentsPutIn, fieldsOf, type PushedRecord, pushedRecord } from '../attachments.ts';
import { assigning, withFields } from '../records.ts';
import type { Scope } from './scope.ts';

const granted: AttachmentRight = { debtor: undefined };

export class SpokeAttachments {
  readonly #prefix: Prefix;
  readonly #spoke: Spoke;
  readonly #scope: Scope;
  readonly #read: ReadState;

  constructor(prefix: Prefix, spoke: Spoke, scope: Scope) {
    this.#prefix = prefix;
    this.#spoke = spoke;
    this.#scope = scope;
    this.#read = (collection, id) => storedDocument(collection, id, prefix.state(collection, id))?.state;
  }

  /** The records that go to the spoke with a document of its scope, except those that it has got. */
  *recordsIn(
    document: DocumentName,
    state: DocumentState,
    sent: ReadonlySet<string>,
  ): Generator<readonly [id: string, record: DocumentState]> {
    for (const id of namedAttachments(state)) {
      const stored = sent.has(id) ? undefined : this.#read(attachmentsCollection, id);
      if (stored === undefined) continue;
      const isGranted = !this.#owes(id) && debtorOf(this.#read, awaitedId(id, document)) === undefined;
      // An empty one still tells the spoke that the record is from its hub.
      const receipt = (isGranted && this.#spoke.attachments?.receiptFor(id)) || '';
      yield [id, withFields(undefined, fieldsOf({ ...pushedRecord(id, stored), receipt }))];
    }
  }

  /** @see Spokes.mayFetch */
  *mayFetch(attachment: string, through: DocumentName): Steps<boolean> {
    if (this.#owes(attachment)) return false;
    const isGranted = (right: AttachmentRight | undefined) => right !== undefined && right.debtor === undefined;
    return isGranted(this.#rightThrough(through, attachment)) || isGranted(yield* this.#rightInScope(attachment));
  }

  /**
   * What the hub adds to a write of the spoke: the records that it lacks, and the notes of what the spoke owes.
   * @param records those that came with the write
   * @returns the reason to refuse the write, if there is one
   */
  *additionsTo(
    delta: Delta,
    records: ReadonlyMap<string, PushedRecord>,
  ): Steps<readonly DocumentOperations[] | string> {
    const added = new Map<string, DocumentOperations>();
    const add = (collection: string, id: string, fields: Iterable<readonly [string, Value]>) =>
      added.set(keyOf({ collection, id }), { collection, id, operations: assigning(fields) });
    const { name } = this.#spoke;
    const rights = new Map<string, AttachmentRight>();
    for (const touched of delta.operations) {
      const put = attachmentsPutIn(touched);
      const former = put.length > 0 ? this.#read(touched.collection, touched.id) : undefined;
      const kept = new Set(former && this.#scope.has(touched, former) ? namedAttachments(former) : []);
      for (const id of put) {
        yield;
        if (kept.has(id)) continue;
        const record = records.get(id);
        let right = rights.get(id) ?? (yield* this.#rightTo(id, record?.receipt));
        if (right === undefined) {
          const fields = record && this.#checked(record);
          if (fields === undefined)
            return `the spoke has no valid record of attachment ${JSON.stringify(id.slice(0, 80))}`;
          if (this.#read(attachmentsCollection, id) === undefined) add(attachmentsCollection, id, fields);
          add(owedCollection, owedId(id, name), [['spoke', name]]);
          right = { debtor: name };
        }
        rights.set(id, right);
        if (right.debtor !== undefined) add(awaitedCollection, awaitedId(id, touched), [['spoke', right.debtor]]);
        if (added.size > 3 * siteLimits.messageItems) return 'it puts too many attachments into documents';
      }
    }
    return [...added.values()];
  }

  /** The spoke's rights to the attachments of a write that the hub refuses. */
  *rightsIn(delta: Delta, records: ReadonlyMap<string, PushedRecord>): Steps<ReadonlyMap<string, AttachmentRight>> {
    const rights = new Map<string, AttachmentRight>();
    for (const id of [...new Set(delta.operations.flatMap(attachmentsPutIn))].slice(0, siteLimits.messageItems)) {
      yield;
      const right = yield* this.#rightTo(id, records.get(id)?.receipt);
      if (right !== undefined) rights.set(id, right);
    }
    return rights;
  }

  /** Undefined if the spoke must show that it has the bytes. */
  *#rightTo(attachment: string, receipt: string | undefined): Steps<AttachmentRight | undefined> {
    if (this.#read(attachmentsCollection, attachment) === undefined) return undefined;
    if (this.#owes(attachment)) return { debtor: this.#spoke.name };
    // The document from which the spoke took it may have changed here since.
    if (receipt !== undefined && receipt === this.#spoke.attachments?.receiptFor(attachment)) return granted;
    return yield* this.#rightInScope(attachment);
  }

  *#rightInScope(attachment: string): Steps<AttachmentRight | undefined> {
    const documents: DocumentName[] = [];
    for (const document of this.#prefix.documents.indexes.documentsWith(attachment) ?? [])
      if (documents.push(document) >= linkedFileLimits.documentsSearched) break;
    let right: AttachmentRight | undefined;
    for (const document of documents) {
      yield;
      right = this.#rightThrough(document, attachment) ?? right;
      if (right && right.debtor === undefined) break;
    }
    return right;
  }

  #rightThrough(document: DocumentName, attachment: string): AttachmentRight | undefined {
    const state = this.#scope.get(document.collection) && this.#read(document.collection, document.id);
    if (!state || !this.#scope.has(document, state) || !namedAttachments(state).includes(attachment)) return undefined;
    return { debtor: debtorOf(this.#read, awaitedId(attachment, document)) };
  }

  #owes(attachment: string): boolean {
    return this.#read(owedCollection, owedId(attachment, this.#spoke.name)) !== undefined;
  }

  /** The fields of a record; undefined if they do not make its id. */
  #checked(record: PushedRecord): readonly (readonly [string, Value])[] | undefined {
    const fields = fieldsOf({ ...record, receipt: undefined });
    const document = { collection: attachmentsCollection, id: record.id, state: withFields(undefined, fields) };
    return this.#spoke.attachments?.isRecord(document) ? fields : undefined;
  }
}

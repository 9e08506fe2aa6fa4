/** The documents of a replicated collection, and the hooks that note the app's edits in them. */

import { now, type RxCollection } from 'rxdb';
import { filter, map, type Observable } from 'rxjs';
import { documentJson } from '../connection/json.ts';
import { withValueAt } from '../connection/keypath.ts';
import type { EditMoment } from '../connection/moments.ts';
import type { Renamed } from '../connection/renamed.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import type { Made } from '../outbox/outbox-write.ts';
import { type Local, withEdit, withSettlement } from './edits.ts';
import type { Fields } from './merge.ts';
import { differing } from './paths.ts';
import { context, knownIn, madeOf, type Row, StoredDocuments, type Times } from './stored-documents.ts';

export type Edited = readonly [id: string, made: Made, isJustRemoved?: boolean];

export class LocalCopy extends StoredDocuments {
  readonly #collection: RxCollection;
  readonly #moment: () => EditMoment;

  constructor(collection: RxCollection, moment: () => EditMoment, renamed?: Renamed) {
    super(collection, renamed);
    this.#moment = moment;
    this.#collection = collection;
  }

  /** The documents that the app writes, in any tab. */
  get edits(): Observable<readonly Edited[]> {
    return this.#collection.storageInstance.changeStream().pipe(
      filter((bulk) => bulk.context !== context),
      map(({ events }) => events.map(({ documentData: row }): Edited => [row._id, madeOf(row._meta), row._deleted])),
    );
  }

  /** The documents that the app or the replication writes, in any tab. */
  get writes(): Observable<ReadonlyMap<string, Local>> {
    return this.#collection.storageInstance
      .changeStream()
      .pipe(
        map(
          ({ events }) =>
            new Map(events.map(({ documentId, documentData }) => [documentId, this.localOf(documentData)])),
        ),
      );
  }

  /**
   * Puts each edit into the server's JSON before it is stored, or lets it throw, until the signal ends. Afterwards it
   * may be too late: the storage for Dexie turns a `Date` or a `Set` into `{}`.
   */
  convertEdits(closed: AbortSignal): void {
    const convert = (row: Row) => {
      const { _id, _deleted, _rev, _attachments, _meta, ...fields } = row;
      if (!closed.aborted && !_deleted) Object.assign(row, documentJson(_id, fields));
    };
    this.#collection.preInsert(convert, false);
    this.#collection.preSave(convert, false);
  }

  /** Notes in each document when it was edited, and where. */
  recordEdits(): void {
    const record = (row: Row, before: object) => {
      const times: Times = row._meta;
      const at = now();
      const editedSince = times.editedSince === null ? at : madeOf(times).first;
      const known = knownIn(row._meta);
      const tideline =
        known &&
        withEdit(known, { paths: differing(fieldsOf(before), fieldsOf(row)), at, moment: this.#moment(), settles: [] });
      Object.assign(row, { _meta: { ...row._meta, editedSince, ...(tideline && { tideline }) } });
    };
    // Parallel hooks run after the others, which may change the document.
    this.#collection.preSave(record, true);
  }

  /** Writes a value as the app would, and notes that it is sent even if the document has it already. */
  async settle(id: string, keypath: string, value: unknown): Promise<void> {
    const { storageInstance, incrementalWriteQueue } = this.#collection;
    const gone = () =>
      new RequestError(finalErrors('DOCUMENT_NOT_FOUND', `there is no document ${JSON.stringify(id)} to settle`));
    const [stored] = await storageInstance.findDocumentsById([id], false);
    if (stored === undefined) throw gone();
    await incrementalWriteQueue.addWrite(stored, (row: Row) => {
      if (row._deleted) throw gone();
      const known = knownIn(row._meta);
      const _meta = { ...row._meta, ...(known && { tideline: withSettlement(known, keypath, now(), this.#moment()) }) };
      return { ...withValueAt(row, keypath, value), _meta };
    });
  }
}

const fieldsOf = ({ _id, _deleted, _rev, _attachments, _meta, ...fields }: Partial<Row>): Fields => fields;

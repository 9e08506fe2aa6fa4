/**
 * The documents of an RxDB collection, each with the server's state that its edits are based on. Both are one
 * record of the storage, in whose `_meta` plugins may keep data: no crash can separate them, so an edit is never
 * sent twice and never lost.
 */

import {
  type BulkWriteRow,
  createRevision,
  deepEqual,
  getChangedDocumentsSince,
  now,
  type RxCollection,
  type RxDocumentData,
} from 'rxdb';
import { filter, map, type Observable } from 'rxjs';
import { documentJson } from '../connection/json.ts';
import { withValueAt } from '../connection/keypath.ts';
import type { EditMoment } from '../connection/moments.ts';
import type { Renamed } from '../connection/renamed.ts';
import { finalErrors, RequestError } from '../connection/request-error.ts';
import type { Made } from '../outbox/outbox-write.ts';
import { isEdited, type Known, type Local, withEdit, withSettlement } from './edits.ts';
import type { Fields } from './merge.ts';
import { differing } from './paths.ts';
import { renamedLocal } from './renamed-local.ts';

export interface Found extends Local {
  /** When its unsent edits were made, if it has any. */
  readonly made: Made;
}

export type Edited = readonly [id: string, made: Made, isJustRemoved?: boolean];

type Row = RxDocumentData<{ readonly _id: string }>;

/** Marks the writes of the replication, which are no edits. */
const context = 'tideline';

const documentsAtOnce = 1_000;

/** RxDB deletes removed documents only by their age. With this time, they are older than any unsent removal. */
const longAgo = Date.UTC(1970, 0, 2);

export class LocalCopy {
  readonly #collection: RxCollection;
  readonly #renamed: Renamed | undefined;
  readonly #moment: () => EditMoment;
  #purgedUpTo: unknown = null;

  constructor(collection: RxCollection, moment: () => EditMoment, renamed?: Renamed) {
    this.#moment = moment;
    this.#collection = collection;
    this.#renamed = renamed;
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
            new Map(events.map(({ documentId, documentData }) => [documentId, this.#localOf(documentData)])),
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

  async read(ids: readonly string[]): Promise<ReadonlyMap<string, Found>> {
    return ids.length === 0
      ? new Map()
      : this.#foundIn(await this.#collection.storageInstance.findDocumentsById([...ids], true));
  }

  /** Reads all documents that changed since a place of the storage, in steps. @returns the last place */
  async scan(since: unknown, look: (documents: ReadonlyMap<string, Found>) => Promise<void>): Promise<unknown> {
    for (let place = since; ;) {
      const { storageInstance } = this.#collection;
      const { documents, checkpoint } = await getChangedDocumentsSince(storageInstance, documentsAtOnce, place);
      await look(this.#foundIn(documents));
      place = checkpoint;
      if (documents.length < documentsAtOnce) return place;
    }
  }

  /** Takes all documents out, as if the server had never sent them. */
  async clear(): Promise<void> {
    await this.scan(null, (documents) => this.change([...documents.keys()], () => nothing));
  }

  /** Deletes the removed documents of which nothing is left to send. Call it while no push is under way. */
  async purge(): Promise<void> {
    const { storageInstance, database } = this.#collection;
    const { originalStorageInstance: storage } = storageInstance;
    const isDone = ({ fields, known }: Local) => fields === null && known === undefined;
    this.#purgedUpTo = await this.scan(this.#purgedUpTo, async (documents) => {
      const ids = [...documents].flatMap(([id, local]) => (isDone(local) ? [id] : []));
      if (ids.length === 0) return;
      const rows: readonly Row[] = await storageInstance.findDocumentsById(ids, true);
      const writes = rows
        .filter((row) => isDone(localOf(row)))
        .map((previous) => {
          const [_rev, _meta] = [createRevision(database.token, previous), { ...previous._meta, lwt: longAgo }];
          return { previous, document: { ...previous, _rev, _meta } };
        });
      if (writes.length > 0) await database.lockedRun(() => storage.bulkWrite(writes, context));
      for (let isAll = false; !isAll;) isAll = await storageInstance.cleanup(Date.now() - 2 * longAgo);
    });
  }

  /** Changes documents. If the app writes one of them meanwhile, its change is worked out again. */
  async change(ids: readonly string[], next: (id: string, local: Local) => Local): Promise<void> {
    const { storageInstance, database } = this.#collection;
    for (let rest = ids; rest.length > 0;) {
      const found: readonly Row[] = await storageInstance.findDocumentsById([...rest], true);
      const rows = new Map(found.map((row) => [row._id, row]));
      const writes = rest.flatMap((id): BulkWriteRow<{ readonly _id: string }>[] => {
        const previous = rows.get(id);
        const local = previous === undefined ? nothing : this.#localOf(previous);
        const after = next(id, local);
        if (after === local || deepEqual(after, local) || (previous === undefined && after.fields === null)) return [];
        const times = timesOf(previous !== undefined && isEdited(after) ? madeOf(previous._meta) : undefined);
        const document: Row = {
          // RxDB gives removed documents to the strategies of a migration, too, which count on their fields.
          ...(after.fields ?? previous),
          _id: id,
          _deleted: after.fields === null,
          _attachments: previous?._attachments ?? {},
          _rev: createRevision(database.token, previous),
          _meta: Object.assign({}, previous?._meta, times, { tideline: after.known ?? null }),
        };
        return [{ previous, document }];
      });
      if (writes.length === 0) return;
      // The wrapper around this storage would drop `_meta` of new documents.
      const { originalStorageInstance: storage } = storageInstance;
      const { error: errors } = await database.lockedRun(() => storage.bulkWrite(writes, context));
      for (const error of errors)
        if (error.status !== 409) throw new Error(`cannot store ${error.documentId}`, { cause: error });
      rest = errors.map(({ documentId }) => documentId);
    }
  }

  #localOf(row: Row): Local {
    return renamedLocal(localOf(row), this.#renamed);
  }

  #foundIn(rows: readonly Row[]): ReadonlyMap<string, Found> {
    return new Map(rows.map((row) => [row._id, { ...this.#localOf(row), made: madeOf(row._meta) }]));
  }
}

const nothing: Local = { fields: null, known: undefined };

const fieldsOf = ({ _id, _deleted, _rev, _attachments, _meta, ...fields }: Partial<Row>): Fields => fields;

function localOf({ _id, _deleted, _rev, _attachments, _meta, ...fields }: Row): Local {
  // RxDB drops `_meta` if the app inserts a document again. The server may have the one that was there before.
  const unknown = _deleted ? { fields: {} } : undefined;
  const known = isKnown(_meta) ? (_meta.tideline ?? undefined) : unknown;
  if (_deleted) return { fields: null, known };
  try {
    return { fields: documentJson(_id, fields), known };
  } catch (error) {
    if (error instanceof RequestError) return { fields, known, fault: error };
    throw error;
  }
}

/** RxDB has the time of the last write to a document, `lwt`, which may be a write of the replication. */
interface Times {
  readonly lwt: number;
  /** The time of the first unsent edit, or null. Missing if the app inserted the document and has not changed it. */
  readonly editedSince?: number | null;
  /** The last write of the replication, and the time of the last edit before it. */
  readonly merged?: { readonly lwt: number; readonly edited: number };
}

function madeOf({ lwt, editedSince, merged }: Times): Made {
  const last = merged?.lwt === lwt ? merged.edited : lwt;
  return { first: editedSince ?? last, last };
}

/** The times after a write of the replication. @param made undefined if no edits are left */
function timesOf(made: Made | undefined): Times {
  const lwt = now();
  return made ? { lwt, editedSince: made.first, merged: { lwt, edited: made.last } } : { lwt, editedSince: null };
}

const isKnown = (meta: object): meta is { readonly tideline: Known | null } => 'tideline' in meta;

const knownIn = (meta: object): Known | undefined => (isKnown(meta) ? (meta.tideline ?? undefined) : undefined);

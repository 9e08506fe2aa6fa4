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
import type { Made } from '../connection/lane.ts';
import { RequestError } from '../connection/request-error.ts';
import type { Fields, State } from './merge.ts';

/** What the copy knows of the server's document. */
interface Known {
  readonly fields: Fields;
  /** The load in which the document was seen last. */
  readonly load: string;
}

export interface Local {
  /** As the server's JSON, unless there is a fault. */
  readonly fields: State;
  /** Undefined if the server has no such document, as far as this copy knows. */
  readonly known: Known | undefined;
  /** Says which of the fields JSON cannot hold. */
  readonly fault?: RequestError;
}

export interface Found extends Local {
  /** When its unsent edits were made, if it has any. */
  readonly made: Made;
}

type Row = RxDocumentData<{ readonly _id: string }>;

/** Marks the writes of the replication, which are no edits. */
const context = 'tideline';

const documentsAtOnce = 1_000;

export const isEdited = ({ fields, known, fault }: Local): boolean =>
  fault !== undefined || !deepEqual(fields, known?.fields ?? null);

export class LocalCopy {
  readonly #collection: RxCollection;

  constructor(collection: RxCollection) {
    this.#collection = collection;
  }

  /** The documents that the app writes, in any tab. */
  get edits(): Observable<ReadonlyMap<string, Made>> {
    return this.#collection.storageInstance.changeStream().pipe(
      filter((bulk) => bulk.context !== context),
      map(
        ({ events }) => new Map(events.map(({ documentId, documentData }) => [documentId, madeOf(documentData._meta)])),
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

  /** Keeps the time of the first unsent edit in each document. */
  timeEdits(): void {
    this.#collection.preSave((row: Row) => {
      const times: Times = row._meta;
      const editedSince = times.editedSince === null ? now() : madeOf(times).first;
      Object.assign(row, { _meta: { ...row._meta, editedSince } });
    }, false);
  }

  async read(ids: readonly string[]): Promise<ReadonlyMap<string, Local>> {
    const rows: readonly Row[] = await this.#collection.storageInstance.findDocumentsById([...ids], true);
    return new Map(rows.map((row) => [row._id, localOf(row)]));
  }

  /** Reads all documents that changed since a place of the storage, in steps. @returns the last place */
  async scan(since: unknown, look: (documents: ReadonlyMap<string, Found>) => Promise<void>): Promise<unknown> {
    for (let place = since; ; ) {
      const { storageInstance } = this.#collection;
      const { documents, checkpoint } = await getChangedDocumentsSince(storageInstance, documentsAtOnce, place);
      const rows: readonly Row[] = documents;
      await look(new Map(rows.map((row) => [row._id, { ...localOf(row), made: madeOf(row._meta) }])));
      place = checkpoint;
      if (rows.length < documentsAtOnce) return place;
    }
  }

  /** Takes all documents out, as if the server had never sent them. */
  async clear(): Promise<void> {
    await this.scan(null, (documents) => this.change([...documents.keys()], () => nothing));
  }

  /** Changes documents. If the app writes one of them meanwhile, its change is worked out again. */
  async change(ids: readonly string[], next: (id: string, local: Local) => Local): Promise<void> {
    const { storageInstance, database } = this.#collection;
    for (let rest = ids; rest.length > 0; ) {
      const found: readonly Row[] = await storageInstance.findDocumentsById([...rest], true);
      const rows = new Map(found.map((row) => [row._id, row]));
      const writes = rest.flatMap((id): BulkWriteRow<{ readonly _id: string }>[] => {
        const previous = rows.get(id);
        const local = previous === undefined ? nothing : localOf(previous);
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
}

const nothing: Local = { fields: null, known: undefined };

function localOf({ _id, _deleted, _rev, _attachments, _meta, ...fields }: Row): Local {
  // RxDB drops `_meta` if the app inserts a document again. The server may have the one that was there before.
  const unknown = _deleted ? { fields: {}, load: '' } : undefined;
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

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
import { documentJson } from '../connection/json.ts';
import type { Renamed } from '../connection/renamed.ts';
import { RequestError } from '../connection/request-error.ts';
import type { Made } from '../outbox/outbox-write.ts';
import { isEdited, type Known, type Local } from './edits.ts';
import { renamedLocal } from './renamed-local.ts';

export interface Found extends Local {
  /** When its unsent edits were made, if it has any. */
  readonly made: Made;
}

export type Row = RxDocumentData<{ readonly _id: string }>;

/** Marks the writes of the replication, which are no edits. */
export const context = 'tideline';

const documentsAtOnce = 1_000;

/** RxDB deletes removed documents only by their age. With this time, they are older than any unsent removal. */
const longAgo = Date.UTC(1970, 0, 2);

type Storage = Pick<RxCollection, 'storageInstance' | 'database'>;

export class StoredDocuments {
  readonly #collection: Storage;
  readonly #renamed: Renamed | undefined;
  #purgedUpTo: unknown = null;

  constructor(collection: Storage, renamed?: Renamed) {
    this.#collection = collection;
    this.#renamed = renamed;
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

  /** Deletes all documents of which nothing is left to send. @param pushed those of the pushes that are under way */
  async deleteSynced(pushed: ReadonlySet<string>): Promise<void> {
    const next = (id: string, local: Local) => (isEdited(local) || pushed.has(id) ? local : nothing);
    await this.scan(null, (documents) => this.change([...documents.keys()], next));
    await this.purge(pushed);
  }

  /** Deletes the removed documents of which nothing is left to send. @param pushed as for `deleteSynced` */
  async purge(pushed?: ReadonlySet<string>): Promise<void> {
    const { storageInstance, database } = this.#collection;
    const { originalStorageInstance: storage } = storageInstance;
    const isDone = ({ fields, known }: Local) => fields === null && known === undefined;
    this.#purgedUpTo = await this.scan(this.#purgedUpTo, async (documents) => {
      const ids = [...documents].flatMap(([id, local]) => (isDone(local) && !pushed?.has(id) ? [id] : []));
      if (ids.length === 0) return;
      const rows: readonly Row[] = await storageInstance.findDocumentsById(ids, true);
      const writes = rows
        .filter((row) => isDone(localOf(row)))
        .map((previous) => {
          const _rev = createRevision(database.token, previous);
          const _meta = { ...previous._meta, lwt: longAgo };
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
        const local = previous === undefined ? nothing : this.localOf(previous);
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

  protected localOf(row: Row): Local {
    return renamedLocal(localOf(row), this.#renamed);
  }

  #foundIn(rows: readonly Row[]): ReadonlyMap<string, Found> {
    return new Map(rows.map((row) => [row._id, { ...this.localOf(row), made: madeOf(row._meta) }]));
  }
}

const nothing: Local = { fields: null, known: undefined };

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
export interface Times {
  readonly lwt: number;
  /** The time of the first unsent edit, or null. Missing if the app inserted the document and has not changed it. */
  readonly editedSince?: number | null;
  /** The last write of the replication, and the time of the last edit before it. */
  readonly merged?: { readonly lwt: number; readonly edited: number };
}

export function madeOf({ lwt, editedSince, merged }: Times): Made {
  const last = merged?.lwt === lwt ? merged.edited : lwt;
  return { first: editedSince ?? last, last };
}

/** The times after a write of the replication. @param made undefined if no edits are left */
function timesOf(made: Made | undefined): Times {
  const lwt = now();
  return made ? { lwt, editedSince: made.first, merged: { lwt, edited: made.last } } : { lwt, editedSince: null };
}

const isKnown = (meta: object): meta is { readonly tideline: Known | null } => 'tideline' in meta;

export const knownIn = (meta: object): Known | undefined => (isKnown(meta) ? (meta.tideline ?? undefined) : undefined);

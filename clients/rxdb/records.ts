/** Data in the internal store of an RxDB database: it is in the app's own storage, and all tabs share it. */
import {
  createRevision,
  getChangedDocumentsSince,
  getPrimaryKeyOfInternalDocument,
  getSingleDocument,
  now,
  type RxDatabase,
} from 'rxdb';
import { map, type Observable } from 'rxjs';

const context = 'OTHER';

const recordsAtOnce = 1_000;

export type RecordStore = Pick<RxDatabase, 'internalStore' | 'token'>;

export class Records<Data extends object> {
  readonly #database: RecordStore;

  constructor(database: RecordStore) {
    this.#database = database;
  }

  /** The keys that any tab writes. */
  get written(): Observable<readonly string[]> {
    const bulks = this.#database.internalStore.changeStream();
    return bulks.pipe(map(({ events }) => events.map(({ documentData }) => documentData.key)));
  }

  /** In the order in which they were written. */
  async keys(): Promise<readonly string[]> {
    const keys: string[] = [];
    for (let place: unknown; ;) {
      const { documents, checkpoint } = await getChangedDocumentsSince(
        this.#database.internalStore,
        recordsAtOnce,
        place,
      );
      for (const { key, _deleted } of documents) if (!_deleted) keys.push(key);
      if (documents.length < recordsAtOnce) return keys;
      place = checkpoint;
    }
  }

  async read(key: string): Promise<Data | undefined> {
    return (await this.#find(key))?.data;
  }

  /** If another tab writes at the same time, one of the two counts. @param next returns undefined to remove it */
  async write(key: string, next: (former: Data | undefined) => Data | undefined): Promise<void> {
    const { internalStore, token } = this.#database;
    const previous = await this.#find(key);
    const data = next(previous?.data);
    if (data === undefined && previous === undefined) return;
    const document = {
      id: getPrimaryKeyOfInternalDocument(key, context),
      key,
      context,
      data: data ?? {},
      _deleted: data === undefined,
      _attachments: {},
      _meta: { lwt: now() },
      _rev: createRevision(token, previous),
    };
    const { error: errors } = await internalStore.bulkWrite([{ previous, document }], 'tideline');
    for (const error of errors) if (error.status !== 409) throw new Error(`cannot store ${key}`, { cause: error });
  }

  #find(key: string) {
    return getSingleDocument(this.#database.internalStore, getPrimaryKeyOfInternalDocument(key, context));
  }
}

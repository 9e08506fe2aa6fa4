/**
 * The stored rows that a restore has taken from a device. Call its methods in tasks of the `DeviceStore`.
 * V51. Each row that such a batch drops or changes is stored as a suspect, in the batch's own transaction.
 */
import { lostRowLimits } from '../../../common/limits/devices.ts';
import { sameJson } from '../../../device/results.ts';
import { each, type Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { newKey } from '../../connection/random.ts';
import { WritableStore } from '../../connection/store.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { SyncBatch } from '../../sync/batch.ts';
import { idOf } from '../../sync/row-changes.ts';
import { inSlices } from '../../sync/slices.ts';
import type { ConfirmedCopy } from '../confirmed-copy.ts';
import { type Page, pagesOf } from './pages.ts';

const prefix = 'lost ';

/** They are compared in about a millisecond. */
const rowsAtOnce = 256;

/** By collection, the rows of a lost history. */
type Formers = ReadonlyMap<string, { readonly token: string; readonly rowsById: Map<string, SyncRow> }>;

export const noLostRows: readonly never[] = [];

export class LostStore {
  /** By their keys in the storage. */
  readonly pages = new WritableStore<ReadonlyMap<string, Page>>(new Map());
  readonly #storage: DeviceStorage;
  readonly #unsaved = new Set<string>();

  constructor(storage: DeviceStorage) {
    this.#storage = storage;
  }

  /** Applies a batch to the copy, and keeps its suspects. */
  *apply(batch: SyncBatch, copy: ConfirmedCopy): Steps<void> {
    const formers = yield* formersIn(copy, batch);
    yield* copy.apply(batch);
    for (const [collection, { token, rowsById }] of formers) {
      const recounted = new Set(batch.changes.flatMap((change) => change.recounted ?? []));
      const forgetIfSame = (row: SyncRow) => {
        if (recounted.has(idOf(row))) return;
        if (sameJson(rowsById.get(idOf(row))?.value, row.value)) rowsById.delete(idOf(row));
      };
      for (const scope of copy.scopes)
        if (scope.collection === collection) yield* each(copy.rowsOf(scope.key), forgetIfSame, rowsAtOnce);
      this.#add(yield* pagesOf(collection, token, rowsById.values()));
    }
  }

  /** Call `settle` once the storage has these entries. */
  *unsaved(): Steps<Entries> {
    const entries = new Map<string, unknown>();
    yield* each(this.#unsaved, (key) => void entries.set(key, JSON.stringify(this.pages.get().get(key))));
    return entries;
  }

  /** The storage has the suspects, or the rows that they came from. */
  settle(): void {
    this.#unsaved.clear();
  }

  /** The device has lost its storage. */
  markUnsaved(): void {
    for (const key of this.pages.get().keys()) this.#unsaved.add(key);
  }

  /** @throws {StorageError} */
  async load(): Promise<void> {
    const known = this.pages.get();
    const pages = new Map([...known].filter(([key]) => this.#unsaved.has(key)));
    const take = ([key, text]: readonly [string, unknown]) => {
      const page = known.get(key);
      pages.set(key, page && JSON.stringify(page) === text ? page : JSON.parse(String(text)));
    };
    await inSlices(each(await this.#storage.read(prefix), take));
    if (pages.size + known.size > 0) this.pages.set(pages);
  }

  /** Replaces or deletes pages, but brings none back that another tab has dismissed. @throws {StorageError} */
  async change(changes: ReadonlyMap<string, Page | undefined>): Promise<void> {
    const textsByKey = new Map<string, string | undefined>();
    const stored = [...changes.keys()].filter((key) => !this.#unsaved.has(key));
    await inSlices(each(stored, (key) => void textsByKey.set(key, JSON.stringify(changes.get(key)))));
    if (stored.length > 0)
      await this.#storage.update(stored, (found) => new Map([...textsByKey].filter(([key]) => found.has(key))));
    const pages = new Map(this.pages.get());
    for (const [key, page] of changes) {
      if (page === undefined) pages.delete(key);
      else pages.set(key, page);
    }
    this.pages.set(pages);
  }

  #add(added: readonly Page[]): void {
    const pages = new Map(this.pages.get());
    let room: number = lostRowLimits.rows;
    for (const { rows } of pages.values()) room -= rows.length;
    for (const page of added) {
      room -= page.rows.length;
      if (room < 0) break;
      const key = prefix + newKey();
      pages.set(key, page);
      this.#unsaved.add(key);
    }
    if (room < 0) console.error(`status.lost keeps ${lostRowLimits.rows} rows: the site may have lost further ones`);
    this.pages.set(pages);
  }
}

function* formersIn(copy: ConfirmedCopy, { changes, scopes }: SyncBatch): Steps<Formers> {
  const formers = new Map<string, { token: string; rowsById: Map<string, SyncRow> }>();
  const tokensByScope = new Map(changes.flatMap(({ scope, lostToken }) => (lostToken ? [[scope, lostToken]] : [])));
  for (const { key, collection } of scopes) {
    const token = tokensByScope.get(key);
    if (token === undefined) continue;
    const former = formers.get(collection) ?? { token, rowsById: new Map() };
    formers.set(collection, former);
    yield* each(copy.rowsOf(key), (row) => void former.rowsById.set(idOf(row), row), rowsAtOnce);
  }
  return formers;
}

/**
 * The confirmed copy: the rows that the server has sent to one user's device, with their token and the manifest. This
 * file also defines how they are stored.
 */

import { each, type Steps } from '../../../replica/environment/turns.ts';
import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { newKey } from '../../connection/random.ts';
import type { RowUpdate } from '../../device/engine-types.ts';
import { rowsPerStep } from '../../device/pace.ts';
import type { DeviceStorage, Entries } from '../../storage/storage.ts';
import type { HashedManifest } from '../../sync/batch.ts';
import { inSlices } from '../../sync/slices.ts';
import { ScopeRows } from './scope-rows.ts';
import type { KeyedScope } from './scopes.ts';

const stateKey = 'copy state';
/** This entry changes whenever a tab sends operations. Its key starts with `stateKey`, so one read returns both. */
const sendingKey = `${stateKey} sending`;
/** The entries that `isBasedOn` and `noteSending` must be given. */
export const basisKeys = [stateKey, sendingKey];
export const manifestKey = 'copy manifest';
const chunkKey = (scope: string, place: number) => `copy rows ${scope} ${place} `;

/** Reads a copy's manifest without its rows. @throws {StorageError} */
export async function storedManifest(storage: DeviceStorage): Promise<HashedManifest | undefined> {
  const json = (await storage.read(manifestKey)).get(manifestKey);
  return typeof json === 'string' ? JSON.parse(json) : undefined;
}

interface StoredState {
  /** A random id of the commit that stored this state. */
  readonly version: string;
  readonly token: string | undefined;
  readonly basedOn: string | undefined;
  readonly syncedAt?: number | undefined;
  readonly manifest: string | undefined;
  /** For each chunk of a scope's rows, `chunks` has the version of the commit that last stored it. */
  readonly scopes: readonly (KeyedScope & { readonly chunks: readonly string[] })[];
}

/** The cast is safe, because only this file writes the entry. */
const stateIn = (found: Entries) => found.get(stateKey) as StoredState | undefined;

/** The copy changes in steps, so its rows match its token only between the tasks of its `DeviceStore`. */
export class ConfirmedCopy {
  /** The sync resumes from this token. */
  token: string | undefined;
  /** The causality token of the rows' version. A write sends it to say what its user has seen. */
  basedOn: string | undefined;
  /** @see SyncBatch.syncedAt */
  syncedAt: number | undefined;
  manifest: HashedManifest | undefined;
  /** False from the start of a commit until one succeeds, so also while the storage lacks rows that are in memory. */
  isSaved = true;
  readonly #byKey = new Map<string, { scope: KeyedScope; readonly rows: ScopeRows }>();
  /** By collection, the ids whose changes are not shown yet. */
  readonly #unshown = new Map<string, Set<string>>();
  /** The state that this tab last read or stored. */
  #stored: StoredState | undefined;
  /** The version of this tab's last commit, which may still be under way. */
  #offeredVersion: string | undefined;
  /** The value of `sendingKey` at the last load. */
  #sending: unknown;
  /**
   * This tab starts its values of `sendingKey` with this prefix, as long as it has read all that other tabs have sent.
   */
  readonly #ownSending = newKey();

  get scopes(): readonly KeyedScope[] {
    return Array.from(this.#byKey.values(), ({ scope }) => scope);
  }

  /** The scopes that a restart would find. */
  get storedScopes(): readonly KeyedScope[] {
    return this.#stored?.scopes ?? [];
  }

  sizeOf(key: string): number {
    return this.#byKey.get(key)?.rows.size ?? 0;
  }

  /** The approximate length of a scope's rows as JSON. */
  charactersOf(key: string): number {
    return this.#byKey.get(key)?.rows.chunks.reduce((sum, { characters }) => sum + characters, 0) ?? 0;
  }

  has(key: string, id: string): boolean {
    return this.#byKey.get(key)?.rows.get(id) !== undefined;
  }

  *rowsOf(key: string): Generator<SyncRow> {
    for (const { rows } of this.#byKey.get(key)?.rows.chunks ?? []) yield* rows.values();
  }

  /**
   * Whether this tab may commit its rows. It may not if another tab has stored rows since this tab's last load. Nor may
   * it if another tab has sent operations: the new rows may include them, and they would show twice (V4).
   */
  isBasedOn(found: Entries, version = this.#stored?.version): boolean {
    const sending = found.get(sendingKey);
    const knowsSent = sending === this.#sending || String(sending).startsWith(this.#ownSending);
    return knowsSent && stateIn(found)?.version === version;
  }

  /** Returns the entry to store when this tab sends operations. It makes other tabs reload before they store rows. */
  noteSending(found: Entries): Entries {
    // The storage may already have this tab's last commit, although that commit has not resolved yet.
    const isCurrent = this.isBasedOn(found) || this.isBasedOn(found, this.#offeredVersion);
    return new Map([[sendingKey, (isCurrent ? this.#ownSending : '') + newKey()]]);
  }

  *keepOnly(isKept: (scope: KeyedScope) => boolean): Steps<void> {
    for (const [key, { scope, rows }] of this.#byKey) {
      if (isKept(scope)) continue;
      const changed = this.#unshownIn(scope);
      yield* each(rows.ids(), (id) => changed.add(id), rowsPerStep);
      this.#byKey.delete(key);
    }
  }

  scopeOf(key: string): KeyedScope | undefined {
    return this.#byKey.get(key)?.scope;
  }

  /** Replaces the scope with the same key, and keeps its rows. */
  setScope(scope: KeyedScope): void {
    this.#byKey.set(scope.key, { scope, rows: this.#rowsOf(scope) });
  }

  /** Returns a scope's rows for editing. The caller must add the id of each row that it changes to `changed`. */
  edit(scope: KeyedScope): { readonly rows: ScopeRows; readonly changed: Set<string> } {
    return { rows: this.#rowsOf(scope), changed: this.#unshownIn(scope) };
  }

  /** Yields a row once for each scope that has it. */
  *allRows(): Generator<RowUpdate> {
    for (const { scope, rows } of this.#byKey.values())
      for (const chunk of rows.chunks) for (const [id, row] of chunk.rows) yield [scope.collection, id, row];
  }

  /** The rows that have changed or left since the last call. */
  *takeChanges(): Steps<readonly RowUpdate[]> {
    const changes: RowUpdate[] = [];
    for (const [collection, ids] of this.#unshown) {
      const holders = [...this.#byKey.values()].filter(({ scope }) => scope.collection === collection);
      const rowOf = (id: string) => holders.find(({ rows }) => rows.get(id))?.rows.get(id);
      yield* each(ids, (id) => changes.push([collection, id, rowOf(id)]), rowsPerStep);
    }
    this.#unshown.clear();
    return changes;
  }

  /**
   * Returns the entries that bring the storage up to date. Call `saved` once they are stored, and do not change the
   * copy before that.
   */
  *unsaved(version: string): Steps<{ readonly entries: Entries; saved(): void }> {
    const { token, basedOn, syncedAt, manifest } = this;
    const held = [...this.#byKey.values()];
    const entries = new Map<string, unknown>();
    for (const { key, chunks } of this.#stored?.scopes ?? [])
      for (let place = this.#byKey.get(key)?.rows.chunks.length ?? 0; place < chunks.length; place += 1)
        entries.set(chunkKey(key, place), undefined);
    for (const { scope, rows } of held)
      for (const [place, chunk] of rows.chunks.entries()) {
        if (chunk.version !== undefined) continue;
        const text = JSON.stringify([...chunk.rows.values()]);
        chunk.characters = text.length;
        entries.set(chunkKey(scope.key, place), text);
        yield;
      }
    const scopes = held.map(({ scope, rows }) => ({
      ...scope,
      chunks: rows.chunks.map((chunk) => chunk.version ?? version),
    }));
    const state: StoredState = { version, token, basedOn, syncedAt, manifest: manifest?.hash, scopes };
    if (state.manifest !== this.#stored?.manifest) entries.set(manifestKey, JSON.stringify(manifest));
    this.#offeredVersion = version;
    this.isSaved = false;
    const saved = () => {
      this.isSaved = true;
      this.#stored = state;
      for (const { rows } of held) for (const chunk of rows.chunks) chunk.version ??= version;
    };
    return { entries: entries.set(stateKey, state), saved };
  }

  /** Makes the next commit store everything, for a storage that has lost its data. */
  markUnsaved(): void {
    this.#stored = this.#sending = undefined;
    for (const { rows } of this.#byKey.values()) for (const chunk of rows.chunks) chunk.version = undefined;
  }

  /**
   * Replaces the copy by the stored one, and reads only the chunks that differ.
   * @returns false if no other tab has stored or sent anything
   * @throws {StorageError} and leaves the copy unchanged
   */
  async load(storage: DeviceStorage): Promise<boolean> {
    let found = await storage.read(this.#stored ? stateKey : 'copy ');
    if (this.isBasedOn(found)) return false;
    const asked = new Set(basisKeys);
    // Another tab may commit between two reads. So the state and its chunks are read in one transaction, again and
    // again until that has covered all the chunks that the state names.
    while (this.#stored && this.#keysToRead(stateIn(found)).some((key) => !asked.has(key))) {
      for (const key of this.#keysToRead(stateIn(found))) asked.add(key);
      await storage.update([...asked], (entries) => {
        found = entries;
        return new Map();
      });
    }
    await inSlices(this.#take(stateIn(found), found));
    return true;
  }

  #keysToRead(state: StoredState | undefined): readonly string[] {
    const chunks = (state?.scopes ?? []).flatMap(({ key, chunks }) =>
      chunks.flatMap((version, place) =>
        this.#byKey.get(key)?.rows.chunks[place]?.version === version ? [] : chunkKey(key, place),
      ),
    );
    return state?.manifest === this.manifest?.hash ? chunks : [manifestKey, ...chunks];
  }

  *#take(state: StoredState | undefined, found: Entries): Steps<void> {
    const { scopes = [] } = state ?? {};
    yield* this.keepOnly(({ key }) => scopes.some((scope) => scope.key === key));
    for (const { chunks, ...scope } of scopes) {
      this.setScope(scope);
      const { rows, changed } = this.edit(scope);
      for (let place = 0; place < Math.max(chunks.length, rows.chunks.length); place += 1) {
        const version = chunks[place] ?? '';
        if (rows.chunks[place]?.version === version) continue;
        rows.load(place, version, String(found.get(chunkKey(scope.key, place)) ?? '[]'), changed);
        yield;
      }
    }
    if (found.has(manifestKey)) this.manifest = JSON.parse(String(found.get(manifestKey)));
    this.#sending = found.get(sendingKey);
    this.#stored = state;
    this.token = state?.token;
    this.basedOn = state?.basedOn;
    this.syncedAt = state?.syncedAt;
    this.isSaved = true;
  }

  #rowsOf(scope: KeyedScope): ScopeRows {
    const held = this.#byKey.get(scope.key) ?? { scope, rows: new ScopeRows() };
    this.#byKey.set(scope.key, held);
    return held.rows;
  }

  #unshownIn({ collection }: KeyedScope): Set<string> {
    const ids = this.#unshown.get(collection) ?? new Set();
    this.#unshown.set(collection, ids);
    return ids;
  }
}

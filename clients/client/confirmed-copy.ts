/** What the server has confirmed to one user's device: rows, their token and the manifest, and their stored form. */
import type { RowUpdate } from '../../device/engine-types.ts';
import { rowsPerStep } from '../../device/pace.ts';
import { each, mapped, type Steps } from '../../replica/environment/turns.ts';
import type { ScopeChange, SyncRow } from '../../resolvers/sync/rows.ts';
import { newKey } from '../connection/random.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';
import type { HashedManifest, SyncBatch } from '../sync/batch.ts';
import { idOf, patchedRow } from '../sync/row-changes.ts';
import { inSlices } from '../sync/slices.ts';
import { ScopeRows } from './scope-rows.ts';
import type { KeyedScope } from './scopes.ts';

const stateKey = 'copy state';
/** Changes whenever a tab sends operations. A read of `stateKey` finds it, too. */
const sendingKey = `${stateKey} sending`;
/** What `isBasedOn` and `noteSending` need. */
export const basisKeys = [stateKey, sendingKey];
const manifestKey = 'copy manifest';
const chunkKey = (scope: string, place: number) => `copy rows ${scope} ${place} `;

/** Reads a copy's manifest without its rows. @throws {StorageError} */
export async function storedManifest(storage: DeviceStorage): Promise<HashedManifest | undefined> {
  const json = (await storage.read(manifestKey)).get(manifestKey);
  return typeof json === 'string' ? JSON.parse(json) : undefined;
}

interface StoredState {
  /** Names the commit. */
  readonly version: string;
  readonly token: string | undefined;
  readonly basedOn: string | undefined;
  readonly syncedAt?: number | undefined;
  readonly manifest: string | undefined;
  /** `chunks` has the version of each. */
  readonly scopes: readonly (KeyedScope & { readonly chunks: readonly string[] })[];
}

/** Only this file writes these entries. */
const stateIn = (found: Entries) => found.get(stateKey) as StoredState | undefined;

function withEdges(former: KeyedScope['edges'], changed: NonNullable<ScopeChange['edges']>): KeyedScope['edges'] {
  const edges = { ...former };
  for (const [place, edge] of Object.entries(changed)) {
    if (edge === null) delete edges[Number(place)];
    else edges[Number(place)] = edge;
  }
  return edges;
}

/** The copy changes in steps. Only between the tasks of its `DeviceStore` are its rows those of its token. */
export class ConfirmedCopy {
  token: string | undefined;
  basedOn: string | undefined;
  /** @see SyncBatch.syncedAt */
  syncedAt: number | undefined;
  manifest: HashedManifest | undefined;
  readonly #byKey = new Map<string, { scope: KeyedScope; readonly rows: ScopeRows }>();
  /** By collection, the ids whose changes are not shown yet. */
  readonly #unshown = new Map<string, Set<string>>();
  /** The state that the storage had last. */
  #stored: StoredState | undefined;
  /** Of the last call of `unsaved`. */
  #offeredVersion: string | undefined;
  /** What `sendingKey` had at the last load. */
  #sending: unknown;
  /** The prefix of the values that this tab gives `sendingKey` while it knows all that other tabs have sent. */
  readonly #ownSending = newKey();

  get scopes(): readonly KeyedScope[] {
    return Array.from(this.#byKey.values(), ({ scope }) => scope);
  }

  sizeOf(key: string): number {
    return this.#byKey.get(key)?.rows.size ?? 0;
  }

  /** Of the JSON of a scope's rows. */
  charactersOf(key: string): number {
    return this.#byKey.get(key)?.rows.chunks.reduce((sum, { characters }) => sum + characters, 0) ?? 0;
  }

  has(key: string, id: string): boolean {
    return this.#byKey.get(key)?.rows.get(id) !== undefined;
  }

  *rowsOf(key: string): Generator<SyncRow> {
    for (const { rows } of this.#byKey.get(key)?.rows.chunks ?? []) yield* rows.values();
  }

  /** Whether no other tab has stored a copy since, or has sent operations that new rows may include. */
  isBasedOn(found: Entries, version = this.#stored?.version): boolean {
    const sending = found.get(sendingKey);
    const knowsSent = sending === this.#sending || String(sending).startsWith(this.#ownSending);
    return knowsSent && stateIn(found)?.version === version;
  }

  /** The entry after which other tabs must read the outbox before they store rows. */
  noteSending(found: Entries): Entries {
    // The storage may have this tab's last commit before the tab hears so.
    const isCurrent = this.isBasedOn(found) || this.isBasedOn(found, this.#offeredVersion);
    return new Map([[sendingKey, (isCurrent ? this.#ownSending : '') + newKey()]]);
  }

  /** @throws {RangeError} a patch does not fit, and the copy is half changed */
  *apply({ scopes, changes, token, version, manifest, syncedAt }: SyncBatch): Steps<void> {
    yield* this.keepOnly(({ key }) => scopes.some((scope) => scope.key === key));
    let rowCount = 0;
    for (const change of changes) {
      const scope = scopes.find(({ key }) => key === change.scope);
      if (scope !== undefined) yield* this.#change(scope, change);
      rowCount += (change.rows?.length ?? 0) + (change.patches?.length ?? 0) + (change.removed?.length ?? 0);
      if (rowCount < rowsPerStep) continue;
      rowCount = 0;
      yield;
    }
    for (const { key, size } of scopes) if (size !== this.#byKey.get(key)?.scope.size) this.#amend(key, { size });
    [this.token, this.basedOn, this.manifest] = [token, version, manifest ?? this.manifest];
    this.syncedAt = syncedAt ?? this.syncedAt;
  }

  *keepOnly(isKept: (scope: KeyedScope) => boolean): Steps<void> {
    for (const [key, { scope, rows }] of this.#byKey) {
      if (isKept(scope)) continue;
      const changed = this.#unshownIn(scope);
      yield* each(rows.ids(), (id) => changed.add(id), rowsPerStep);
      this.#byKey.delete(key);
    }
  }

  /** V72. Gives the scope with this key a narrower filter. */
  *narrow(scope: KeyedScope, isKept: (row: SyncRow) => boolean): Steps<void> {
    const removed: string[] = [];
    yield* each(this.rowsOf(scope.key), (row) => isKept(row) || removed.push(idOf(row)), rowsPerStep);
    this.#byKey.set(scope.key, { scope, rows: this.#rowsOf(scope) });
    yield* this.#change(scope, { scope: scope.key, removed });
  }

  /** A row of two scopes comes twice. */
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

  /** The entries that bring the storage up to date. Call `saved` once it has them, and change nothing before. */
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
    const saved = () => {
      this.#stored = state;
      for (const { rows } of held) for (const chunk of rows.chunks) chunk.version ??= version;
    };
    return { entries: entries.set(stateKey, state), saved };
  }

  /** The device has lost its storage. */
  markUnsaved(): void {
    this.#stored = this.#sending = undefined;
    for (const { rows } of this.#byKey.values()) for (const chunk of rows.chunks) chunk.version = undefined;
  }

  /** Becomes what the storage has. @returns false if that is the same @throws {StorageError} nothing has changed */
  async load(storage: DeviceStorage): Promise<boolean> {
    let found = await storage.read(this.#stored ? stateKey : 'copy ');
    if (this.isBasedOn(found)) return false;
    const asked = new Set(basisKeys);
    // Another tab may commit between two reads.
    while (this.#stored && this.#lacking(stateIn(found)).some((key) => !asked.has(key))) {
      for (const key of this.#lacking(stateIn(found))) asked.add(key);
      await storage.update([...asked], (entries) => {
        found = entries;
        return new Map();
      });
    }
    await inSlices(this.#take(stateIn(found), found));
    return true;
  }

  #lacking(state: StoredState | undefined): readonly string[] {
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
      const [rows, changed] = [this.#rowsOf(scope), this.#unshownIn(scope)];
      this.#byKey.set(scope.key, { scope, rows });
      for (let place = 0; place < Math.max(chunks.length, rows.chunks.length); place += 1) {
        const version = chunks[place] ?? '';
        if (rows.chunks[place]?.version === version) continue;
        rows.load(place, version, String(found.get(chunkKey(scope.key, place)) ?? '[]'), changed);
        yield;
      }
    }
    if (found.has(manifestKey)) this.manifest = JSON.parse(String(found.get(manifestKey)));
    this.#sending = found.get(sendingKey);
    [this.#stored, this.token, this.basedOn] = [state, state?.token, state?.basedOn];
    this.syncedAt = state?.syncedAt;
  }

  *#change(scope: KeyedScope, change: ScopeChange): Steps<void> {
    const { initial, rows = [], patches = [], removed = [], edge, edges } = change;
    if (initial) yield* this.keepOnly(({ key }) => key !== scope.key);
    const [held, changed] = [this.#rowsOf(scope), this.#unshownIn(scope)];
    if (edge !== undefined) this.#amend(scope.key, { edge: edge ?? undefined });
    if (edges) this.#amend(scope.key, { edges: withEdges(this.#byKey.get(scope.key)?.scope.edges, edges) });
    const remove = (id: string) => {
      changed.add(id);
      held.delete(id);
    };
    yield* each(removed, remove, rowsPerStep);
    const edited = yield* mapped(patches, (patch) => patchedRow(held.get(patch._id), patch), rowsPerStep);
    const set = (row: SyncRow) => {
      changed.add(idOf(row));
      held.set(idOf(row), row);
    };
    yield* each(rows.concat(edited), set, rowsPerStep);
  }

  #amend(key: string, window: Pick<KeyedScope, 'edge' | 'edges' | 'size'>): void {
    const held = this.#byKey.get(key);
    if (held) held.scope = { ...held.scope, ...window };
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

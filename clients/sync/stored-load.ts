/**
 * Stores the pieces of an unfinished load, with the point from which each scope resumes. Nothing here is the only copy
 * of anything, so a failure of the storage costs only a download.
 */
import { newKey } from '../connection/random.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';
import type { SyncState } from './state.ts';
import { bySummary, type Pieces, type Track, withPiece } from './track.ts';

const stateKey = 'load state';
const pieceKey = (scope: string, number: number) => `load rows ${scope} ${number} `;

interface StoredState {
  /** Names the commit. */
  readonly version: string;
  /** The token of the rows to which the pieces of shown scopes apply. */
  readonly base: string | undefined;
  readonly tracks: readonly (Omit<Track, 'pieces' | 'lane'> & { readonly count: number })[];
}

/** Only this file writes the entry. */
const stateIn = (found: Entries) => found.get(stateKey) as StoredState | undefined;

/** The storage entry that identifies the leading tab, and its value for this tab. */
export interface Lead {
  readonly key: string;
  readonly tab: string;
}

/** Keeps a commit's task short. */
const piecesAtOnce = 8;

export class StoredLoad {
  readonly #storage: DeviceStorage;
  readonly #lead: Lead;
  /** Undefined while the storage has no load. */
  #version: string | undefined;
  /** By scope, what the commit of that version has. */
  #stored = new Map<string, Pieces>();

  constructor(storage: DeviceStorage, lead: Lead) {
    this.#storage = storage;
    this.#lead = lead;
  }

  /** @param base the token of the stored rows @returns the tracks that still fit these rows */
  async read(base: string | undefined): Promise<readonly Track[]> {
    try {
      return await this.#read(base);
    } catch {
      // The next commit deletes whatever is there.
      this.#version = newKey();
      return [];
    }
  }

  /** Makes the storage have just the pieces of a state. Await each call before the next. */
  async write({ tracks, whole }: SyncState): Promise<void> {
    const begun = tracks.filter(({ pieces }) => pieces !== undefined);
    const isStored = () =>
      (this.#version === undefined) === (begun.length === 0) &&
      this.#stored.size === begun.length &&
      begun.every(({ scope, pieces }) => this.#stored.get(scope.key) === pieces);
    for (let goesOn = true; goesOn && !isStored();) goesOn = await this.#commit(begun, whole.token).catch(() => false);
  }

  async #read(base: string | undefined): Promise<readonly Track[]> {
    const state = stateIn(await this.#storage.read(stateKey));
    if (state === undefined) return [];
    const tracks: Track[] = [];
    for (const { count, ...track } of state.tracks) {
      if (track.isShown && (base === undefined || base !== state.base)) continue;
      const { key } = track.scope;
      let pieces: Pieces | undefined;
      for (let number = 1; number <= count; number += 1) {
        const [text] = (await this.#storage.read(pieceKey(key, number))).values();
        pieces = withPiece(pieces, JSON.parse(String(text)));
      }
      if (pieces) this.#stored.set(key, pieces);
      tracks.push({ ...track, lane: 'dormant', pieces });
    }
    this.#version = state.version;
    // Another tab may have taken the lead between two reads.
    return stateIn(await this.#storage.read(stateKey))?.version === state.version ? tracks : [];
  }

  /** @returns false if another tab leads */
  async #commit(tracks: readonly Track[], base: string | undefined): Promise<boolean> {
    const version = tracks.length > 0 ? newKey() : undefined;
    const stored = new Map<string, Pieces>();
    let leads = false;
    await this.#storage.update(
      [stateKey, this.#lead.key],
      (found) => {
        const entries = new Map<string, unknown>();
        leads = found.get(this.#lead.key) === this.#lead.tab;
        if (!leads) return entries;
        const former = stateIn(found);
        const described = tracks.map(({ pieces, lane, ...track }) => {
          const { key } = track.scope;
          const known = former?.version === this.#version ? this.#stored.get(key) : undefined;
          const added = piecesAfter(known, pieces).slice(0, piecesAtOnce);
          for (const { count, change } of added) entries.set(pieceKey(key, count), JSON.stringify(change));
          const last = added.at(-1) ?? pieces;
          if (last) stored.set(key, last);
          return { ...track, count: last?.count ?? 0, resume: last === pieces ? track.resume : bySummary() };
        });
        for (const { scope, count } of former?.tracks ?? [])
          for (let number = count; number > (stored.get(scope.key)?.count ?? 0); number -= 1)
            entries.set(pieceKey(scope.key, number), undefined);
        const state: StoredState | undefined = version === undefined ? undefined : { version, base, tracks: described };
        return entries.set(stateKey, state);
      },
      { durability: 'relaxed' },
    );
    this.#version = leads ? version : undefined;
    this.#stored = leads ? stored : new Map();
    return leads;
  }
}

/** Oldest first; all of them, if the scope has begun anew since the known piece. */
function piecesAfter(known: Pieces | undefined, pieces: Pieces | undefined): readonly Pieces[] {
  const later: Pieces[] = [];
  for (let piece = pieces; piece !== undefined && piece !== known; piece = piece.earlier) later.push(piece);
  return later.reverse();
}

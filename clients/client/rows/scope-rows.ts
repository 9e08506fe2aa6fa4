/** The confirmed rows of one scope. They are stored in chunks, as IndexedDB takes far longer for an entry per row. */

import type { SyncRow } from '../../../resolvers/sync/rows.ts';
import { sameJson } from '../../device/results.ts';
import { idOf } from '../../sync/row-changes.ts';

/** The approximate size of a full chunk. It is small, because each change of a row stores its whole chunk again. */
const chunkCharacters = 48 * 1024;

interface Chunk {
  rows: Map<string, SyncRow>;
  characters: number;
  /** The version of the commit that stored these rows; undefined while they are unsaved. */
  version: string | undefined;
}

function roughSize(value: unknown): number {
  if (typeof value !== 'object' || value === null) return typeof value === 'string' ? value.length : 4;
  return Object.values(value).reduce((sum: number, member) => sum + 12 + roughSize(member), 0);
}

export class ScopeRows {
  readonly chunks: Chunk[] = [];
  readonly #chunkById = new Map<string, Chunk>();
  /** All chunks before this index are full. */
  #firstWithRoom = 0;

  get size(): number {
    return this.#chunkById.size;
  }

  ids(): Iterable<string> {
    return this.#chunkById.keys();
  }

  get(id: string): SyncRow | undefined {
    return this.#chunkById.get(id)?.rows.get(id);
  }

  set(id: string, row: SyncRow): void {
    const chunk = this.#chunkById.get(id) ?? this.#chunkWithRoom();
    if (!chunk.rows.has(id)) chunk.characters += roughSize(row.value);
    chunk.rows.set(id, row);
    chunk.version = undefined;
    this.#chunkById.set(id, chunk);
  }

  delete(id: string): void {
    const chunk = this.#chunkById.get(id);
    if (chunk === undefined) return;
    chunk.characters -= chunk.characters / chunk.rows.size;
    chunk.rows.delete(id);
    chunk.version = undefined;
    this.#chunkById.delete(id);
    this.#firstWithRoom = 0;
  }

  /** Replaces a chunk by the stored one. @param changed gets the ids of the rows that differ */
  load(place: number, version: string, text: string, changed: Set<string>): void {
    const chunk = this.#chunkAt(place);
    const former = chunk.rows;
    const stored: readonly SyncRow[] = JSON.parse(text);
    chunk.rows = new Map();
    for (const row of stored) {
      const id = idOf(row);
      const known = former.get(id);
      const isSame = known !== undefined && sameJson(known, row);
      if (!isSame) changed.add(id);
      chunk.rows.set(id, isSame ? known : row);
      this.#chunkById.set(id, chunk);
    }
    for (const id of former.keys()) {
      if (chunk.rows.has(id)) continue;
      changed.add(id);
      // The row may have moved into a chunk that is loaded already.
      if (this.#chunkById.get(id) === chunk) this.#chunkById.delete(id);
    }
    Object.assign(chunk, { version, characters: text.length });
  }

  #chunkWithRoom(): Chunk {
    while (this.#chunkAt(this.#firstWithRoom).characters >= chunkCharacters) this.#firstWithRoom += 1;
    return this.#chunkAt(this.#firstWithRoom);
  }

  #chunkAt(place: number): Chunk {
    this.chunks[place] ??= { rows: new Map(), characters: 0, version: undefined };
    return this.chunks[place];
  }
}

/**
 * Finds places by a hash in about six bytes of memory for each: open addressing with linear probing, in shards, so that
 * no single growth takes long. Deleting moves later places back. Source: Knuth, The Art of Computer Programming, volume
 * 3, section 6.4, Algorithm R.
 */

/** A place is an integer from 1 to 2^32 - 1. */
export type Place = number;

const shardBits = 6;
const firstSlots = 16;

interface Shard {
  slots: Uint32Array;
  count: number;
}

export class KeyIndex {
  readonly #shards: (Shard | undefined)[] = Array.from({ length: 2 ** shardBits });
  readonly #hashAt: (place: Place) => number;

  /** @param hashAt returns the hash of the entry at a place: 32 evenly distributed bits */
  constructor(hashAt: (place: Place) => number) {
    this.#hashAt = hashAt;
  }

  /** The bytes that the index takes. */
  get bytes(): number {
    return this.#shards.reduce((sum, shard) => sum + (shard?.slots.byteLength ?? 0), 0);
  }

  find(hash: number, isSought: (place: Place) => boolean): Place | undefined {
    const slots = this.#shards[hash >>> (32 - shardBits)]?.slots;
    if (slots === undefined) return undefined;
    const mask = slots.length - 1;
    for (let slot = hash & mask; ; slot = (slot + 1) & mask) {
      const place = slots[slot] ?? 0;
      if (place === 0) return undefined;
      if (isSought(place)) return place;
    }
  }

  add(hash: number, place: Place): void {
    const number = hash >>> (32 - shardBits);
    const shard = this.#shards[number] ?? { slots: new Uint32Array(firstSlots), count: 0 };
    this.#shards[number] = shard;
    if (shard.count >= shard.slots.length * 0.8) this.#grow(shard);
    put(shard.slots, hash, place);
    shard.count += 1;
  }

  delete(hash: number, place: Place): void {
    const shard = this.#shards[hash >>> (32 - shardBits)];
    if (shard === undefined) return;
    const { slots } = shard;
    const mask = slots.length - 1;
    let gap = hash & mask;
    while (slots[gap] !== place) {
      if (slots[gap] === 0) return;
      gap = (gap + 1) & mask;
    }
    for (let slot = (gap + 1) & mask; ; slot = (slot + 1) & mask) {
      const next = slots[slot] ?? 0;
      if (next === 0) break;
      const home = this.#hashAt(next) & mask;
      if (((slot - home) & mask) < ((slot - gap) & mask)) continue;
      slots[gap] = next;
      gap = slot;
    }
    slots[gap] = 0;
    shard.count -= 1;
  }

  #grow(shard: Shard): void {
    const slots = new Uint32Array(shard.slots.length * 2);
    for (const place of shard.slots) if (place !== 0) put(slots, this.#hashAt(place), place);
    shard.slots = slots;
  }
}

function put(slots: Uint32Array, hash: number, place: Place): void {
  const mask = slots.length - 1;
  let slot = hash & mask;
  while (slots[slot] !== 0) slot = (slot + 1) & mask;
  slots[slot] = place;
}

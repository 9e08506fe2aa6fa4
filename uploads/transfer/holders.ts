/**
 * The replicas from which one download requests its chunks. Pure, except for chance.
 * - All holders are asked in turn. One that owes chunks for too long, or no longer has the content, is left, and the
 *   others are asked for these chunks.
 * - A wrong hash does not say who sent the wrong bytes (T7). So the next attempt asks one holder alone, and if the hash
 *   is wrong again, the download never asks that one again.
 */
import type { Wanted } from './chunk-window.ts';

export class Holders {
  readonly #random: (bytes: number) => Uint8Array;
  readonly #known = new Set<string>();
  readonly #liars = new Set<string>();
  readonly #askedByOffset = new Map<number, string>();
  #asked = 0;
  /** Whether one holder is asked alone. */
  #isSingle = false;
  #single: string | undefined;

  /** @param random returns this many random bytes */
  constructor(random: (bytes: number) => Uint8Array) {
    this.#random = random;
  }

  get isEmpty(): boolean {
    return this.#known.size === 0;
  }

  /** False if it sent wrong bytes before. */
  add(holder: string): boolean {
    if (this.#liars.has(holder)) return false;
    this.#known.add(holder);
    return true;
  }

  delete(holder: string): void {
    this.#known.delete(holder);
    if (this.#single === holder) this.#single = undefined;
  }

  /** Chooses the holder to request a chunk from; undefined if there is none. */
  choose({ offset }: Wanted): string | undefined {
    const holder = this.#isSingle ? this.#only() : this.#next();
    if (holder !== undefined) this.#askedByOffset.set(offset, holder);
    return holder;
  }

  /** The chunks that a holder owes. */
  owedBy(holder: string, wanted: readonly Wanted[]): readonly Wanted[] {
    return wanted.filter(({ offset }) => this.#askedByOffset.get(offset) === holder);
  }

  /** Leaves all holders that owe a chunk. */
  leaveDebtors(wanted: readonly Wanted[]): void {
    for (const { offset } of wanted) {
      const holder = this.#askedByOffset.get(offset);
      if (holder !== undefined) this.delete(holder);
    }
  }

  /** Called if the hash of the whole was wrong: all bytes are fetched again. */
  restart(): void {
    if (this.#isSingle && this.#single !== undefined) {
      this.#liars.add(this.#single);
      this.delete(this.#single);
    }
    this.#isSingle = true;
    this.#single = undefined;
    this.#askedByOffset.clear();
  }

  #next(): string | undefined {
    const holders = [...this.#known];
    this.#asked += 1;
    return holders[this.#asked % Math.max(1, holders.length)];
  }

  /** A random one, to spread the load. */
  #only(): string | undefined {
    const holders = [...this.#known];
    const [chance = 0] = this.#random(1);
    this.#single ??= holders[chance % Math.max(1, holders.length)];
    return this.#single;
  }
}

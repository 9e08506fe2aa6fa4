/**
 * Q85. Sorts any number of changes of an index in bounded memory. They are gathered as bytes; each full buffer is
 *      sorted and goes to rest as a run of blocks; a merge reads each block once, and frees it.
 * Source: external merge sort with a tree of losers, Knuth, The Art of Computer Programming, volume 3, section 5.4.1.
 */
import type { EntryChange } from '../../codec/index-codec.ts';
import { ChangeReader, longestChange, writeChange } from '../../codec/ordered-changes.ts';
import type { Steps } from '../../environment/turns.ts';
import { compareEntries } from '../../query/indexes/sorted-index.ts';
import { comesBefore, sharedBytes, sortByBytes } from '../../values/radix-sort.ts';

/** With the bytes that the table adds, a block fits into a page of the disk. */
const blockBytes = 4_040;
/** Changes that are merged in one step: about a millisecond. */
const changesAtOnce = 1_024;

/** Where runs are at rest. */
export interface Blocks {
  /** @returns its number */
  addBlock(block: Uint8Array): number;
  /** Reads a block and deletes it. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  takeBlock(number: number): Uint8Array;
}

/** The numbers of its blocks. A change in them is: how many bytes it shares with the last, its length, the rest. */
type Run = readonly number[];

export class SortedRuns {
  readonly #blocks: Blocks;
  readonly #buffer: Uint8Array;
  #end = 0;
  #buffered = 0;
  #runs: Run[] = [];
  /** The changes that were added, and those of them that were merged. */
  added = 0;
  merged = 0;

  /** @param runBytes about the bytes that are sorted at once */
  constructor(blocks: Blocks, runBytes: number) {
    this.#blocks = blocks;
    this.#buffer = new Uint8Array(runBytes + longestChange);
  }

  /** @returns false if no change of this entry can be sorted here */
  add(change: EntryChange): boolean {
    const end = writeChange(this.#buffer, this.#end, change);
    if (end === undefined) return false;
    this.#end = end;
    this.#buffered += 1;
    this.added += 1;
    if (end + longestChange > this.#buffer.length) this.#spill();
    return true;
  }

  /** Whether the changes that are left take no more than a step. */
  get areFew(): boolean {
    return this.#runs.length === 0 && this.#buffered <= changesAtOnce;
  }

  /**
   * Gives the changes up to now in sorted batches. An addition and a deletion of one entry cancel each other.
   * @throws {MalformedBytesError} @throws {UnknownFormatError}
   */
  *merge(take: (batch: readonly EntryChange[]) => void): Steps<void> {
    this.#spill();
    if (this.#runs.length === 0) return;
    const merger = new Merger(this.#blocks, this.#runs.splice(0));
    let batch: EntryChange[] = [];
    for (let change = merger.next(); change !== undefined; change = merger.next()) {
      const last = batch.length === 0 ? undefined : batch[batch.length - 1];
      if (last?.id === change.id && last.isAdded !== change.isAdded && compareEntries(last, change) === 0) batch.pop();
      else if (batch.length < changesAtOnce || last?.id === change.id) batch.push(change);
      else {
        take(batch);
        batch = [change];
      }
      this.merged += 1;
      if (this.merged % changesAtOnce === 0) yield;
    }
    if (batch.length > 0) take(batch);
  }

  #starts(): Int32Array {
    const starts = new Int32Array(this.#buffered);
    for (let place = 0, at = 0; place < starts.length; place += 1, at += 1 + (this.#buffer[at] ?? 0))
      starts[place] = at;
    return starts;
  }

  #spill(): void {
    const buffer = this.#buffer;
    const starts = this.#starts();
    sortByBytes(starts, buffer);
    const run: number[] = [];
    const block = new Uint8Array(blockBytes);
    let end = 0;
    for (let place = 0; place < starts.length; place += 1) {
      const start = starts[place] ?? 0;
      const length = buffer[start] ?? 0;
      const shared = place === 0 ? 0 : sharedBytes(buffer, start, starts[place - 1] ?? 0);
      if (end + 2 + length - shared > blockBytes) {
        run.push(this.#blocks.addBlock(block.slice(0, end)));
        end = 0;
      }
      block[end++] = shared;
      block[end++] = length;
      for (let at = shared; at < length; at += 1) block[end++] = buffer[start + 1 + at] ?? 0;
    }
    if (end > 0) this.#runs.push([...run, this.#blocks.addBlock(block.slice(0, end))]);
    this.#end = 0;
    this.#buffered = 0;
  }
}

/** How far a run is read. */
interface Cursor {
  readonly numbers: Iterator<number, undefined>;
  block: Uint8Array;
  at: number;
}

/** The length of the next change of a run that has ended. */
const ended = 0;

class Merger {
  readonly #blocks: Blocks;
  readonly #cursors: readonly Cursor[];
  /** The next change of each run. */
  readonly #heads: Uint8Array;
  /** A tournament of the runs: at 0 its winner, and at each other place the loser of the two places below it. */
  readonly #losers: Int32Array;
  readonly #reader = new ChangeReader();

  /** @param runs at least one */
  constructor(blocks: Blocks, runs: readonly Run[]) {
    this.#blocks = blocks;
    this.#cursors = runs.map((run) => ({ numbers: run.values(), block: new Uint8Array(), at: 0 }));
    this.#heads = new Uint8Array(runs.length * longestChange);
    this.#losers = new Int32Array(runs.length).fill(-1);
    for (const run of runs.keys()) this.#advance(run);
  }

  next(): EntryChange | undefined {
    const run = this.#losers[0] ?? 0;
    if (this.#heads[run * longestChange] === ended) return undefined;
    const change = this.#reader.read(this.#heads, run * longestChange);
    this.#advance(run);
    return change;
  }

  /** Reads the next change of a run, and lets it play on its way up. At first it waits where no other run is yet. */
  #advance(run: number): void {
    this.#read(run);
    const losers = this.#losers;
    let winner = run;
    let place = (losers.length + run) >> 1;
    for (; place > 0; place >>= 1) {
      const other = losers[place] ?? -1;
      if (other < 0) break;
      if (!this.#beats(other * longestChange, winner * longestChange)) continue;
      losers[place] = winner;
      winner = other;
    }
    losers[place] = winner;
  }

  #beats(one: number, other: number): boolean {
    const heads = this.#heads;
    return heads[one] !== ended && (heads[other] === ended || comesBefore(heads, one, other));
  }

  #read(run: number): void {
    const heads = this.#heads;
    const head = run * longestChange;
    const cursor = this.#cursors[run];
    heads[head] = ended;
    if (cursor === undefined) return;
    if (cursor.at >= cursor.block.length) {
      const { value: number } = cursor.numbers.next();
      if (number === undefined) return;
      cursor.block = this.#blocks.takeBlock(number);
      cursor.at = 0;
    }
    const { block } = cursor;
    let { at } = cursor;
    const shared = block[at++] ?? 0;
    const length = block[at++] ?? 0;
    heads[head] = length;
    for (let place = shared; place < length; place += 1) heads[head + 1 + place] = block[at++] ?? 0;
    cursor.at = at;
  }
}

/**
 * Sorts any number of changes of an index in bounded memory. They are gathered as bytes. Each full buffer is sorted,
 * and stored as a run of blocks. A merge reads each block once, and frees it.
 *
 * Source: external merge sort with a tree of losers, Knuth, The Art of Computer Programming, volume 3, section 5.4.1.
 * The tree knows what its strings share: Ng and Kakehi, Merging string sequences by longest common prefixes (2008).
 */
import type { EntryChange } from '../../codec/index-codec.ts';
import { ChangeReader, longestChange, writeChange } from '../../codec/ordered-changes.ts';
import type { Steps } from '../../environment/turns.ts';
import { compareEntries } from '../../query/indexes/sorted-index.ts';
import { comesBefore, copyBytes, sharedBytes, sortByBytes, viewOf, wordBytes } from '../../values/radix-sort.ts';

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
  readonly #view: DataView;
  readonly #runBytes: number;
  #end = 0;
  #buffered = 0;
  #runs: Run[] = [];
  /** The changes that were added, and those of them that were merged. */
  added = 0;
  merged = 0;

  /** @param runBytes about the bytes that are sorted at once */
  constructor(blocks: Blocks, runBytes: number) {
    this.#blocks = blocks;
    this.#buffer = new Uint8Array(runBytes + longestChange + wordBytes);
    this.#view = viewOf(this.#buffer);
    this.#runBytes = runBytes;
  }

  /** @returns false if no change of this entry can be sorted here */
  add(change: EntryChange): boolean {
    const end = writeChange(this.#buffer, this.#view, this.#end, change);
    if (end === undefined) return false;
    this.#end = end;
    this.#buffered += 1;
    this.added += 1;
    if (end > this.#runBytes) this.#spill();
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
    const buffer = this.#view;
    const starts = this.#starts();
    sortByBytes(starts, buffer);
    const run: number[] = [];
    const block = new Uint8Array(blockBytes + wordBytes);
    const view = viewOf(block);
    let end = 0;
    for (let place = 0; place < starts.length; place += 1) {
      const start = starts[place] ?? 0;
      const length = buffer.getUint8(start);
      const shared = place === 0 ? 0 : sharedBytes(buffer, start, starts[place - 1] ?? 0, 0);
      if (end + 2 + length - shared > blockBytes) {
        run.push(this.#blocks.addBlock(block.slice(0, end)));
        end = 0;
      }
      block[end++] = shared;
      block[end++] = length;
      copyBytes(buffer, start + 1 + shared, length - shared, view, end);
      end += length - shared;
    }
    if (end > 0) this.#runs.push([...run, this.#blocks.addBlock(block.slice(0, end))]);
    this.#end = 0;
    this.#buffered = 0;
  }
}

/** How far a run is read. */
interface Cursor {
  readonly numbers: Iterator<number, undefined>;
  /** Has the present block up to `end`. */
  readonly block: DataView;
  at: number;
  end: number;
}

/** In place of the bytes that a run shares: it has ended, and loses to all. */
const ended = -1;
const headBytes = longestChange + wordBytes;

class Merger {
  readonly #blocks: Blocks;
  readonly #cursors: readonly Cursor[];
  /** The next change of each run. */
  readonly #heads: DataView;
  /** A tournament of the runs: at 0 its winner, and at each other place the loser of the two places below it. */
  readonly #losers: Int32Array;
  /** By place: the bytes that the loser shares with the one that beat it, and the winner with the last change. */
  readonly #shared: Int32Array;
  readonly #reader: ChangeReader;

  /** @param runs at least one */
  constructor(blocks: Blocks, runs: readonly Run[]) {
    const newBlock = () => viewOf(new Uint8Array(blockBytes + wordBytes));
    const heads = new Uint8Array(runs.length * headBytes);
    this.#blocks = blocks;
    this.#cursors = runs.map((run) => ({ numbers: run.values(), block: newBlock(), at: 0, end: 0 }));
    this.#heads = viewOf(heads);
    this.#reader = new ChangeReader(heads);
    this.#losers = new Int32Array(runs.length).fill(-1);
    this.#shared = new Int32Array(runs.length);
    for (const run of runs.keys()) this.#advance(run);
  }

  next(): EntryChange | undefined {
    const run = this.#losers[0] ?? 0;
    const shared = this.#shared[0] ?? ended;
    if (shared === ended) return undefined;
    const change = this.#reader.read(run * headBytes, shared);
    this.#advance(run);
    return change;
  }

  /**
   * Reads the next change of a run, and lets it play on its way up. At first it waits where no other run is yet.
   * All on this way have lost to the last change. Of two, the one that shares more with that comes first.
   */
  #advance(run: number): void {
    const losers = this.#losers;
    let winner = run;
    let shared = this.#read(run);
    let place = (losers.length + run) >> 1;
    for (; place > 0; place >>= 1) {
      const other = losers[place] ?? -1;
      if (other < 0) break;
      const ofOther = this.#shared[place] ?? ended;
      if (ofOther < shared || ofOther === ended) continue;
      if (ofOther > shared) {
        this.#shared[place] = shared;
        shared = ofOther;
      } else {
        const both = sharedBytes(this.#heads, other * headBytes, winner * headBytes, shared);
        this.#shared[place] = both;
        if (!comesBefore(this.#heads, other * headBytes, winner * headBytes, both)) continue;
      }
      losers[place] = winner;
      winner = other;
    }
    losers[place] = winner;
    this.#shared[place] = shared;
  }

  /** @returns the bytes that the run's next change shares with its last one */
  #read(run: number): number {
    const cursor = this.#cursors[run];
    if (cursor === undefined || (cursor.at >= cursor.end && !this.#takeBlock(cursor))) return ended;
    const { block, at } = cursor;
    const shared = block.getUint8(at);
    const length = block.getUint8(at + 1);
    this.#heads.setUint8(run * headBytes, length);
    copyBytes(block, at + 2, length - shared, this.#heads, run * headBytes + 1 + shared);
    cursor.at = at + 2 + length - shared;
    return shared;
  }

  /** @returns false if the run has no further one */
  #takeBlock(cursor: Cursor): boolean {
    const { value: number } = cursor.numbers.next();
    if (number === undefined) return false;
    const bytes = this.#blocks.takeBlock(number);
    new Uint8Array(cursor.block.buffer).set(bytes);
    cursor.at = 0;
    cursor.end = bytes.length;
    return true;
  }
}

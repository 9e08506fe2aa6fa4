/**
 * P100. The beginning of the chain hash at each recent position, in tables and snapshots. Two histories of a log share
 * their positions, and a history can be lost with all who knew it. So only its hash tells an old token of that history.
 *
 * An ancestor ends where the next log begins, so positions are counted on through all of them.
 */
import { isUndecodable } from '../../../common/errors.ts';
import { logLimits } from '../../../common/limits/log.ts';
import type { Ancestry, Head, LogId, Position } from '../../crdt/version.ts';
import type { DocumentRecord, LogEntry } from '../../log/log.ts';
import {
  blockPositions,
  type MarkBlock,
  notStored,
  packMarks,
  shortMarkOf,
  unpackMarks,
} from '../../log/mark-block.ts';
import { recordDocument, recordIn } from '../../sites/records.ts';
import { marksCollection as collection } from '../../values/collections.ts';
import type { PrefixDocuments } from './prefix-documents.ts';

const chunkBlocks = 32;
/** Before the one with the head. */
const keptBlocks = Math.ceil(logLimits.storedMarks / blockPositions);

const blockOf = (count: number): number => Math.floor(count / blockPositions);

/** The blocks of one chunk. */
interface BlockRange {
  readonly from: number;
  readonly before: number;
}

export class StoredMarks {
  readonly #documents: Pick<PrefixDocuments, 'peek'>;
  readonly #put: (record: DocumentRecord) => void;
  /** For each log, the positions of its ancestors. */
  readonly #starts = new Map<LogId, number>();
  /** The position of the head, counted through the ancestors. */
  #newest: number;
  #open: { readonly number: number; readonly marks: Uint32Array } | undefined;
  #isSaved = true;

  constructor(
    head: Head,
    ancestry: Ancestry,
    documents: Pick<PrefixDocuments, 'peek'>,
    put: (record: DocumentRecord) => void,
  ) {
    this.#documents = documents;
    this.#put = put;
    let start = 0;
    for (const [log, closedAt] of ancestry.get(head.log) ?? []) {
      this.#starts.set(log, start);
      start += closedAt;
    }
    this.#starts.set(head.log, start);
    this.#newest = start + head.position;
  }

  /** @param entry continues the log at the head */
  add({ first, last, mark }: Pick<LogEntry, 'first' | 'last' | 'mark'>): void {
    const short = shortMarkOf(mark);
    for (let position = first; position <= last; position += 1) {
      this.#newest += 1;
      const number = blockOf(this.#newest);
      if (this.#open?.number !== number) {
        this.save();
        this.#open = { number, marks: this.#marksOf(number) };
        if (number > keptBlocks) this.#put({ collection, id: `${number - keptBlocks - 1}`, state: undefined });
      }
      this.#open.marks[this.#newest % blockPositions] = short;
      this.#isSaved = false;
    }
  }

  /** Whether this history has another chain hash at the position. @param at its mark may be only the first digits */
  contradicts({ log, position, mark }: Head): boolean {
    const count = this.#countOf(log, position);
    if (position === 0 || count > this.#newest) return false;
    const stored = this.#marksOf(blockOf(count))[count % blockPositions];
    return stored !== notStored && stored !== shortMarkOf(mark);
  }

  /** Whether a position is too old for `contradicts` to tell. */
  hasForgotten({ log, position }: Omit<Head, 'mark'>): boolean {
    return this.#newest - this.#countOf(log, position) > logLimits.storedMarks;
  }

  /** The shortened chain hashes of the last positions up to the head, oldest first, for a spoke (S19). */
  last(positions: number): Uint32Array {
    const marks = new Uint32Array(positions);
    const first = this.#newest - positions + 1;
    for (let count = first; count <= this.#newest;) {
      const offset = count % blockPositions;
      const part = this.#marksOf(blockOf(count)).subarray(offset, offset + this.#newest - count + 1);
      marks.set(part, count - first);
      count += part.length;
    }
    return marks;
  }

  /** Puts the newest block among the documents. Call it before a checkpoint. */
  save(): void {
    if (this.#isSaved || !this.#open) return;
    this.#isSaved = true;
    this.load({ number: this.#open.number, bytes: packMarks(this.#open.marks) });
  }

  /** Takes a block of a snapshot. Call it before `add`. */
  load({ number, bytes }: MarkBlock): void {
    this.#put({ collection, id: `${number}`, state: recordDocument(Buffer.from(bytes).toString('base64')) });
  }

  /** Divides the blocks for a generation. The full ranges never change. */
  ranges(): { readonly full: readonly BlockRange[]; readonly rest: BlockRange } {
    const newest = blockOf(this.#newest);
    const startOf = (number: number) => number - (number % chunkBlocks);
    const full: BlockRange[] = [];
    let from = Math.max(0, newest - keptBlocks);
    for (; from < startOf(newest); from = startOf(from) + chunkBlocks)
      full.push({ from, before: startOf(from) + chunkBlocks });
    return { full, rest: { from, before: newest + 1 } };
  }

  blocksIn({ from, before }: BlockRange): readonly MarkBlock[] {
    const blocks: MarkBlock[] = [];
    for (let number = from; number < before; number += 1) {
      const bytes = this.#open?.number === number ? packMarks(this.#open.marks) : this.#saved(number);
      if (bytes) blocks.push({ number, bytes });
    }
    return blocks;
  }

  #countOf(log: LogId, position: Position): number {
    return (this.#starts.get(log) ?? Number.POSITIVE_INFINITY) + position;
  }

  #marksOf(number: number): Uint32Array {
    if (this.#open?.number === number) return this.#open.marks;
    const bytes = this.#saved(number);
    return bytes ? unpackMarks(bytes) : new Uint32Array(blockPositions);
  }

  #saved(number: number): Buffer | undefined {
    try {
      const text = recordIn(this.#documents.peek(collection, `${number}`));
      return typeof text === 'string' ? Buffer.from(text, 'base64') : undefined;
    } catch (error) {
      // The background check of the table reports a damaged record, which must not stop the log here.
      if (!isUndecodable(error)) throw error;
      return undefined;
    }
  }
}

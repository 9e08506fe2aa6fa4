/**
 * A block has the unused numbers that one device of a user has reserved in a sequence. A number leaves it only when a
 * document gets that number, so asking repeatedly cannot exhaust the sequence. Only the site that decides the sequence
 * stores blocks, and each change has a condition on its block.
 */
import { reserveLimits } from '../../common/limits/unique-values.ts';
import type { UniqueKey } from '../../definitions/unique-keys.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { isHeld } from './claims.ts';
import { putRecord, recordIn, requiring } from './deciders.ts';
import { type BlockOrder, isReserved } from './key-requests.ts';
import { idOfValues } from './key-values.ts';
import type { RunIndexes } from './run-indexes.ts';
import { greatestNumber } from './sequences.ts';

export const blocksCollection = '__numberBlocks';

type Range = readonly [first: number, last: number];

type Block = {
  readonly holder: string;
  readonly unused: readonly Range[];
  /** Hashes of the latest numbers that other sites have used, each with its document. */
  readonly lent: readonly string[];
  /** When the device last asked for numbers, in milliseconds since 1970. */
  readonly askedAt: number;
};

const emptyBlock: Block = { holder: '', unused: [], lent: [], askedAt: 0 };

const numbersFrom = (first: number, count: number) => Array.from({ length: count }, (_, place) => first + place);

const numbersIn = (ranges: readonly Range[]) => ranges.flatMap(([first, last]) => numbersFrom(first, last - first + 1));

function rangesOf(ascending: readonly number[]): readonly Range[] {
  const ranges: [number, number][] = [];
  for (const number of ascending) {
    const last = ranges.at(-1);
    if (last?.[1] === number - 1) last[1] = number;
    else ranges.push([number, number]);
  }
  return ranges;
}

export interface BlockRun {
  readonly writer: DocumentWriter;
  readonly indexes: RunIndexes;
  /** Whether a hub and its spokes all number their documents from this one sequence. */
  readonly isShared: boolean;
  /** Whether the order is that of another site, whose transaction may still fail and then ask again. */
  readonly isRemote: boolean;
}

/**
 * @returns for `fill`, the unused numbers of the block; for `spend`, those that the documents may have. Nothing is
 *   spent unless that is all of them.
 * @throws {UnbuiltIndexError}
 */
export function carryOut(run: BlockRun, key: UniqueKey, order: BlockOrder): readonly number[] {
  const blocks = new UserBlocks(run, key, order);
  return order.kind === 'fill' ? blocks.fill() : blocks.spend(order.uses);
}

/** A user has a fixed number of slots in each sequence, which bounds their blocks without any list. */
class UserBlocks {
  readonly #run: BlockRun;
  readonly #key: UniqueKey;
  readonly #holder: string;
  readonly #slots: readonly string[];

  constructor(run: BlockRun, key: UniqueKey, { owner, holder }: BlockOrder) {
    this.#run = run;
    this.#key = key;
    this.#holder = holder;
    this.#slots = numbersFrom(0, reserveLimits.blocksPerUser).map((slot) => `${owner} ${slot}`);
  }

  /** Numbers leave a block only for a document, so asking again and again does not use up the sequence. */
  fill(): readonly number[] {
    const { writer, indexes, isShared } = this.#run;
    const now = millisecondsOf(writer.time);
    const slot = this.#ownSlot() ?? this.#freeSlot(now);
    if (slot === undefined) return [];
    const block = this.#read(slot);
    const former = numbersIn(block.unused);
    const kept = former.filter((number) => !this.#isTaken(number));
    const lacking = (this.#key.reserve ?? 0) - kept.length;
    const granted = lacking > 0 ? numbersFrom(indexes.sequence(this.#key, [], isShared).grant(lacking), lacking) : [];
    const unused = [...kept, ...granted.filter((number) => number <= greatestNumber)];
    const isSame = block.holder === this.#holder && kept.length === former.length && granted.length === 0;
    const isRecent = Math.abs(now - block.askedAt) < reserveLimits.renewalMilliseconds;
    if (!isSame || !isRecent) this.#write(slot, { holder: this.#holder, unused: rangesOf(unused), askedAt: now });
    return unused;
  }

  spend(uses: readonly (readonly [number: number, id: string])[]): readonly number[] {
    const { indexes, isShared, isRemote } = this.#run;
    const slot = this.#ownSlot();
    if (slot === undefined) return [];
    const block = this.#read(slot);
    const unused = new Set(numbersIn(block.unused));
    const lent = new Set(block.lent);
    const allowed = uses.filter(([number, id]) => {
      const isOwn = unused.delete(number) || lent.has(idOfValues(this.#key, [number, id]));
      return isOwn && !this.#isTaken(number, id);
    });
    const numbers = allowed.map(([number]) => number);
    if (allowed.length < uses.length) return numbers;
    for (const use of isRemote ? uses : []) lent.add(idOfValues(this.#key, use));
    const remembered = Math.max(reserveLimits.lentNumbers, uses.length);
    this.#write(slot, { unused: rangesOf([...unused]), ...(isRemote && { lent: [...lent].slice(-remembered) }) });
    // The admin may give one of these numbers at the same time, and that transaction requires the sequence.
    indexes.sequence(this.#key, [], isShared).continueAfter(0);
    return numbers;
  }

  /** The admin may have given a reserved number to a document, and a restored site may have got one back. */
  #isTaken(number: number, byOtherThan?: string): boolean {
    const { writer, indexes } = this.#run;
    const rivals = [...indexes.idsWith(this.#key, [number])].filter((id) => id !== byOtherThan);
    return isHeld(writer, this.#key, [number], rivals) || isReserved(writer.stored.bind(writer), this.#key, [number]);
  }

  /** If the device has no block, the run requires all slots, as one of them may have become its block meanwhile. */
  #ownSlot(): string | undefined {
    const { writer } = this.#run;
    const likely = this.#slots.find((slot) => {
      const stored = writer.stored(blocksCollection, slot);
      return stored !== undefined && recordIn(stored).holder === this.#holder;
    });
    const candidates = likely === undefined ? this.#slots : [likely, ...this.#slots];
    return candidates.find((slot) => this.#read(slot).holder === this.#holder);
  }

  /** An empty slot, or else the block that has been idle for longest. Its new holder inherits its numbers. */
  #freeSlot(now: number): string | undefined {
    const slots = this.#slots.map((slot) => ({ slot, askedAt: this.#read(slot).askedAt }));
    const [oldest] = slots.sort((one, other) => one.askedAt - other.askedAt);
    const idleMilliseconds = reserveLimits.keptMilliseconds + reserveLimits.renewalMilliseconds;
    return oldest && (oldest.askedAt === 0 || now - oldest.askedAt >= idleMilliseconds) ? oldest.slot : undefined;
  }

  #read(slot: string): Block {
    const stored = requiring(this.#run.writer)(blocksCollection, slot);
    return { ...emptyBlock, ...(stored && recordIn<Partial<Block>>(stored)) };
  }

  #write(slot: string, changes: Partial<Block>): void {
    putRecord(this.#run.writer, blocksCollection, slot, changes);
  }
}

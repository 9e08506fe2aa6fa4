/**
 * The idempotency keys of a log up to a position, each with the transaction that took effect for it (M26). They are
 * kept as bytes, in blocks that fill up one after the other. Blocks expire by the times in the log, so all replicas
 * forget the same keys (P88).
 */
import { invariant } from '../../../common/invariant.ts';
import { transactionLimits } from '../../../common/limits/transactions.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import {
  decodeKeyBlock,
  type KeyedTransaction,
  keyBlockFormat,
  keyBlockHeaderBytes,
  keyBytes,
  type StoredKeyBlock,
  writeKeyed,
} from '../../codec/idempotency-codec.ts';
import { StringTable } from '../../codec/strings.ts';
import { millisecondsOf } from '../../crdt/clock.ts';
import type { Idempotency } from '../../crdt/delta.ts';
import type { Time } from '../../crdt/version.ts';
import { KeyIndex, type Place } from './key-index.ts';

interface Block {
  readonly bytes: Uint8Array;
  length: number;
  /** The newest time among all transactions with a key when the last one was added to this block. */
  time: Time;
}

const blockBytes = transactionLimits.keyBlockBytes;
/** Places name a block by its number modulo this. */
const blockNumbers = 2 ** 32 / blockBytes;
/** Limits the work of one transaction. */
const blocksForgottenAtOnce = 2;
/** How far the clock of the replica that runs a request may be behind that of the one which gave its stamp. */
const stampLeadMilliseconds = 60 * 60 * 1_000;

export class IdempotencyKeys {
  /** The number of the oldest block. */
  #first = 0;
  readonly #blocks: Block[] = [];
  readonly #index = new KeyIndex((place) => this.#hashAt(place));
  #strings = new StringTable('FIRST_USE');
  #writer: ByteWriter | undefined;
  /** The number of keys. */
  size = 0;

  /** The memory that the keys take. */
  get bytes(): number {
    return this.#blocks.length * blockBytes + this.#index.bytes;
  }

  has({ key }: Pick<Idempotency, 'key'>): boolean {
    return this.size > 0 && this.#placeOf(key) !== undefined;
  }

  /** The transaction that counts for a key. Decodes its block: only repeated requests ask. */
  find(key: string): KeyedTransaction | undefined {
    const place = this.#placeOf(key);
    const block = place === undefined ? undefined : this.#blockAt(place);
    if (place === undefined || block === undefined) return undefined;
    const { transactions } = decodeKeyBlock(block.bytes.subarray(0, block.length));
    return transactions.find(([at]) => at === place % blockBytes)?.[1];
  }

  /**
   * The stamp for a client's first attempt: a time in milliseconds that is not after that of any block which gets a key
   * from now on. While keys keep coming, it depends on no clock.
   */
  stampAt(nowMilliseconds: number): number {
    return Math.max(millisecondsOf(this.#blocks.at(-1)?.time ?? 0), nowMilliseconds - stampLeadMilliseconds);
  }

  /** Whether every key that was added after this stamp was taken is still known. */
  reachBackTo(stamp: number): boolean {
    const [oldest, newest] = [this.#blocks[0], this.#blocks.at(-1)];
    if (this.#first === 0 || oldest === undefined || newest === undefined) return true;
    // The time of the last forgotten block is gone with it. If there is room for more blocks, it went for its age.
    const hasAged = this.#blocks.length < transactionLimits.keyBlocks;
    return (
      stamp > millisecondsOf(oldest.time) ||
      (hasAged && stamp >= millisecondsOf(newest.time) - transactionLimits.keyMilliseconds)
    );
  }

  /** Adds a transaction that counts for its key, and drops the oldest keys if they are too old or too many. */
  add(keyed: KeyedTransaction, time: Time): void {
    const newest = Math.max(time, this.#blocks.at(-1)?.time ?? 0);
    this.#write(keyed, newest);
    for (let left = blocksForgottenAtOnce; left > 0 && this.#isForgotten(newest); left--) this.#forgetOldest();
  }

  /**
   * Adds the next stored block, in the order of the numbers. @throws {MalformedBytesError} @throws {UnknownFormatError}
   */
  load({ number, bytes }: StoredKeyBlock): void {
    const { time, transactions } = decodeKeyBlock(bytes);
    if (this.#blocks.length === 0) this.#first = number;
    // Encode the transactions again, so that later ones in the newest block can refer to its strings.
    this.#begin(time);
    for (const [, keyed] of transactions) this.#write(keyed, time);
  }

  /** The number of the oldest block. */
  get oldest(): number {
    return this.#first;
  }

  /** The number of the newest block, the only one that still changes; one less than `oldest` if there is none. */
  get newest(): number {
    return this.#first + this.#blocks.length - 1;
  }

  /** Returns at most `limit` blocks, beginning with a number. */
  blocksFrom(number: number, limit = Number.POSITIVE_INFINITY): readonly StoredKeyBlock[] {
    const from = Math.max(0, number - this.#first);
    return this.#blocks.slice(from, from + limit).map((block, index) => {
      const at = this.#first + from + index;
      const bytes = block.bytes.subarray(0, block.length);
      return { number: at, bytes: at === this.newest ? bytes.slice() : bytes };
    });
  }

  #write(keyed: KeyedTransaction, time: Time): void {
    const written = this.#encode(keyed);
    const last = this.#blocks.at(-1);
    if (last === undefined || last.length + written.length > blockBytes) {
      this.#begin(time);
      this.#put(this.#encode(keyed), time);
    } else this.#put(written, time);
  }

  #put(written: Uint8Array, time: Time): void {
    const block = this.#blocks.at(-1);
    invariant(block !== undefined, 'a block is begun before the first key');
    block.bytes.set(written, block.length);
    const place = (this.newest % blockNumbers) * blockBytes + block.length;
    block.length += written.length;
    block.time = time;
    new DataView(block.bytes.buffer).setFloat64(1, time, true);
    this.#index.add(this.#hashAt(place), place);
    this.size += 1;
  }

  #encode(keyed: KeyedTransaction): Uint8Array {
    this.#writer ??= new ByteWriter(this.#strings);
    this.#writer.clear();
    writeKeyed(this.#writer, keyed);
    return this.#writer.take();
  }

  #begin(time: Time): void {
    const bytes = new Uint8Array(blockBytes);
    bytes[0] = keyBlockFormat;
    this.#blocks.push({ bytes, length: keyBlockHeaderBytes, time });
    this.#strings.clear();
  }

  #isForgotten(newest: Time): boolean {
    const [oldest] = this.#blocks;
    if (oldest === undefined || this.#blocks.length === 1) return false;
    const age = millisecondsOf(newest) - millisecondsOf(oldest.time);
    return age > transactionLimits.keyMilliseconds || this.#blocks.length > transactionLimits.keyBlocks;
  }

  #forgetOldest(): void {
    const [oldest] = this.#blocks;
    invariant(oldest !== undefined, 'only an existing block is forgotten');
    for (const [at] of decodeKeyBlock(oldest.bytes.subarray(0, oldest.length)).transactions) {
      const place = (this.#first % blockNumbers) * blockBytes + at;
      this.#index.delete(this.#hashAt(place), place);
      this.size -= 1;
    }
    this.#blocks.shift();
    this.#first += 1;
  }

  #placeOf(key: string): Place | undefined {
    const sought = Buffer.from(key, 'hex');
    return this.#index.find(sought.readUInt32BE(), (place) => {
      const bytes = this.#blockAt(place)?.bytes;
      const at = place % blockBytes;
      for (let index = 0; index < keyBytes; index++) if (bytes?.[at + index] !== sought[index]) return false;
      return true;
    });
  }

  #hashAt(place: Place): number {
    const bytes = this.#blockAt(place)?.bytes;
    return bytes === undefined ? 0 : new DataView(bytes.buffer).getUint32(place % blockBytes);
  }

  #blockAt(place: Place): Block | undefined {
    const number = Math.floor(place / blockBytes);
    return this.#blocks[(number - (this.#first % blockNumbers) + blockNumbers) % blockNumbers];
  }
}

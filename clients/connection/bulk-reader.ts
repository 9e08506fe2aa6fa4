/** Reads the frames of a bulk response. fflate inflates them, as React Native has no DecompressionStream. */
import { inflateSync, strFromU8 } from 'fflate/browser';
import { frameHeadBytes, gap, nextDictionary, signature } from '../../common/bulk-format.ts';
import { bulkLimits } from '../../common/limits/bulk.ts';

/** Resolves with the next bytes of a body, and with undefined at its end. */
export type NextChunk = () => Promise<Uint8Array | undefined>;

export class BulkReader {
  readonly #nextChunk: NextChunk;
  /** Bytes that have arrived, and are not read yet. */
  #unread: Uint8Array = new Uint8Array();
  #dictionary: Uint8Array = new Uint8Array();

  constructor(nextChunk: NextChunk) {
    this.#nextChunk = nextChunk;
  }

  /** Reads the signature, if the body begins with it. */
  async begin(): Promise<boolean> {
    await this.#fill(signature.length);
    const isBulk = signature.every((byte, index) => this.#unread[index] === byte);
    if (isBulk) await this.#read(signature.length);
    return isBulk;
  }

  /** The text of a body without the signature. It is empty unless it may be JSON, since a stream need not end. */
  async refusal(): Promise<string> {
    if (this.#unread[0] !== '{'.charCodeAt(0)) return '';
    await this.#fill(bulkLimits.refusalBytes);
    return strFromU8(this.#unread);
  }

  /** @returns the JSON of the next result; undefined at the end @throws {Error} the body ends within a frame */
  async next(): Promise<string | undefined> {
    while (await this.#fill(1)) {
      const head = await this.#read(frameHeadBytes);
      const lengths = new DataView(head.buffer, head.byteOffset);
      const deflated = await this.#read(lengths.getUint32(0));
      const plain = strFromU8(await this.#read(lengths.getUint32(4)));
      if (deflated.length > 0) return this.#inflated(deflated, plain.split(gap));
      if (plain !== '') return plain;
    }
    return undefined;
  }

  #inflated(deflated: Uint8Array, secrets: readonly string[]): string {
    const text = inflateSync(deflated, { dictionary: this.#dictionary });
    this.#dictionary = nextDictionary(this.#dictionary, text);
    const parts = strFromU8(text).split(gap);
    return parts.map((part, index) => part + (secrets[index] ?? '')).join('');
  }

  async #read(length: number): Promise<Uint8Array> {
    if (!(await this.#fill(length))) throw new Error('the response broke off within a frame');
    const bytes = this.#unread.subarray(0, length);
    this.#unread = this.#unread.subarray(length);
    return bytes;
  }

  /** Waits until so many bytes are unread. @returns false if the body ends before that */
  async #fill(wanted: number): Promise<boolean> {
    let { length } = this.#unread;
    if (length >= wanted) return true;
    const chunks = [this.#unread];
    while (length < wanted) {
      const chunk = await this.#nextChunk();
      if (chunk === undefined) break;
      chunks.push(chunk);
      length += chunk.length;
    }
    this.#unread = new Uint8Array(length);
    let offset = 0;
    for (const chunk of chunks) {
      this.#unread.set(chunk, offset);
      offset += chunk.length;
    }
    return length >= wanted;
  }
}

/**
 * Receives long messages without garbage. ioredis copies each one into a new buffer outside V8's heap. V8 counts these
 * bytes as garbage of the old generation: while a large attachment arrives, it would collect the whole heap ten times a
 * second. So a socket receives into one buffer, from which long strings are copied into a second one. ioredis reads an
 * empty string in the place of each.
 */
import type { OnReadOpts } from 'node:net';

/** The most that one read returns. ioredis does not copy shorter strings, or only few bytes of them. */
const readBytes = 65_536;
const lineFeed = 10;
/** The types of Redis' protocol (RESP) that begin with a length in bytes. */
const typesWithLength = '$=!';

export class LongStrings {
  /** The long string that arrives, or has arrived. */
  readonly #string: Buffer;
  #length = 0;
  /** The bytes of the long string that have not arrived. */
  #missing = 0;
  /** The same for a string that ioredis reads, with the end of its line. */
  #missingShort = 0;
  /** The beginning of a line that has not arrived whole. */
  #line = '';

  /** @param longestBytes longer strings are left to ioredis */
  constructor(longestBytes: number) {
    this.#string = Buffer.allocUnsafe(longestBytes);
  }

  /** Options for a new socket. @param forward receives what ioredis is to read */
  onread(forward: (bytes: Buffer) => void): OnReadOpts {
    this.#length = 0;
    this.#missing = 0;
    this.#missingShort = 0;
    this.#line = '';
    const buffer = Buffer.allocUnsafe(readBytes);
    const callback = (length: number) => {
      this.read(buffer.subarray(0, length), forward);
      return true;
    };
    return { buffer, callback };
  }

  read(bytes: Buffer, forward: (bytes: Buffer) => void): void {
    for (let start = 0, end = 0; start < bytes.length; start = end) {
      if (this.#missing > 0) {
        end = start + bytes.copy(this.#string, this.#length - this.#missing, start, start + this.#missing);
        this.#missing -= end - start;
      } else if (this.#missingShort > 0) {
        end = Math.min(start + this.#missingShort, bytes.length);
        this.#missingShort -= end - start;
        // ioredis keeps the bytes until it has the whole reply.
        forward(Buffer.from(bytes.subarray(start, end)));
      } else {
        end = bytes.indexOf(lineFeed, start) + 1 || bytes.length;
        this.#line += bytes.toString('latin1', start, end);
        if (bytes[end - 1] === lineFeed || this.#line.length > readBytes) forward(this.#endLine());
      }
    }
  }

  /** The long string in whose place ioredis has just read an empty one. Its bytes are valid in this turn. */
  take(): Buffer | undefined {
    const length = this.#length;
    this.#length = 0;
    return length === 0 ? undefined : this.#string.subarray(0, length);
  }

  #endLine(): Buffer {
    const line = this.#line;
    this.#line = '';
    const length = typesWithLength.includes(line.charAt(0)) ? Number.parseInt(line.slice(1), 10) : -1;
    if (length > readBytes && length <= this.#string.length) {
      this.#length = length;
      this.#missing = length;
      return Buffer.from('$0\r\n');
    }
    if (length >= 0) this.#missingShort = length + 2;
    return Buffer.from(line, 'latin1');
  }
}

/**
 * ws inflates each fragment of a message as it comes, and keeps it until the last. It tells nobody how much it keeps,
 * so this reads the heads of a client's frames (RFC 6455, section 5.2), and assumes the worst.
 */
import { httpLimits } from '../../common/limits/http.ts';

/** The highest ratio that DEFLATE reaches. */
const mostInflation = 1_032;
const bits = { final: 0x80, compressed: 0x40, control: 0x08, length: 0x7f };
const maskBytes = 4;

export class InflatedFragments {
  #head: number[] = [];
  /** Of the present frame. */
  #bytesLeft = 0;
  #isCompressed = false;
  #isLastFrame = false;
  #fragmentBytes = 0;

  /** At most so much is kept of the unfinished message. */
  get bytes(): number {
    return Math.min(this.#fragmentBytes * mostInflation, httpLimits.requestBytes);
  }

  receive(chunk: Buffer): void {
    for (let at = 0; at < chunk.length;) {
      if (this.#bytesLeft === 0) this.#readHead(chunk.readUInt8(at++));
      else {
        const taken = Math.min(this.#bytesLeft, chunk.length - at);
        at += taken;
        this.#bytesLeft -= taken;
        if (this.#bytesLeft === 0 && this.#isLastFrame) [this.#fragmentBytes, this.#isCompressed] = [0, false];
      }
    }
  }

  #readHead(byte: number): void {
    this.#head.push(byte);
    const [flags = 0, second, ...more] = this.#head;
    if (second === undefined) return;
    const short = second & bits.length;
    if (more.length < (short === 127 ? 8 : short === 126 ? 2 : 0)) return;
    const length = more.length === 0 ? short : more.reduce((sum, digit) => sum * 256 + digit);
    this.#head = [];
    this.#bytesLeft = maskBytes + length;
    this.#isLastFrame = (flags & (bits.final | bits.control)) === bits.final;
    this.#isCompressed ||= (flags & bits.compressed) !== 0;
    if (this.#isCompressed && (flags & bits.final) === 0) this.#fragmentBytes += length;
  }
}

/**
 * One event as frames of graphql-transport-ws (RFC 6455, section 5.2: whole text frames, unmasked, as from a server).
 * All readers get the same bytes except for the id at the beginning, so only the beginning is created for each. Why
 * small frames are strings of bytes (latin1): Node writes these from its stack, whereas a buffer for each reader would
 * be allocated outside the heap. A queued large frame holds the shared bytes and its own beginning.
 */
import type { Writable } from 'node:stream';
import { socketLimits } from '../../common/limits/sockets.ts';
import { pieceMarks, piecesOf } from '../../common/message-pieces.ts';
import { deflated, storedBlocks } from '../compression/deflated-message.ts';
import { SharedBytes } from '../traffic/socket-buffers.ts';

const finalText = 0x81;
const finalDeflatedText = 0xc1;

/**
 * The beginning of a message of a subscription: JSON without the closing brace. It is ASCII, so its length in bytes is
 * that in characters.
 */
export function messageHead(id: string): string {
  const escaped = JSON.stringify(id).replace(
    /[^ -~]/g,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
  return `{"id":${escaped}`;
}

const messageTail = (json: string): string => `,"type":"next","payload":${json}}`;

export class WebSocketFrames {
  readonly #flags: number;
  /** The characters of a string are its bytes. */
  readonly #tail: Buffer | string;
  /** Set if the frame is so large that its readers must share its cost. */
  readonly shared: SharedBytes | undefined;
  #head: string | undefined;
  #frame = '';

  /** @param json the result */
  constructor(json: string, isDeflated = false) {
    const text = messageTail(json);
    const tail = isDeflated ? smallAsString(deflated(text)) : bytesOf(text);
    this.#flags = isDeflated ? finalDeflatedText : finalText;
    this.#tail = tail;
    this.shared = typeof tail === 'string' ? undefined : sharedBytes(tail);
  }

  /** @param plainHead from `messageHead` @param taken called once the stream no longer holds the shared bytes */
  write(stream: Writable, plainHead: string, taken?: () => void): void {
    const head = this.#flags === finalText ? plainHead : storedBlocks(plainHead);
    const length = head.length + this.#tail.length;
    if (typeof this.#tail !== 'string') {
      stream.cork();
      stream.write(frameHead(this.#flags, length) + head, 'latin1');
      stream.write(this.#tail, taken);
      stream.uncork();
      return;
    }
    // Clients that number their operations use the same id for many.
    if (head !== this.#head) {
      this.#head = head;
      this.#frame = frameHead(this.#flags, length) + head + this.#tail;
    }
    stream.write(this.#frame, 'latin1');
  }
}

const smallAsString = (bytes: Buffer): Buffer | string =>
  bytes.length > socketLimits.copiedFrameBytes ? bytes : bytes.toString('latin1');

/** A short text in ASCII needs no buffer. Each member of a topic has a text of its own. */
function bytesOf(text: string): Buffer | string {
  const isShortAscii = text.length <= socketLimits.copiedFrameBytes && Buffer.byteLength(text) === text.length;
  return isShortAscii ? text : smallAsString(Buffer.from(text));
}

/** A long event in pieces. The first piece has the reader's id, and all readers share the others. */
export class PiecedFrames {
  readonly #tail: Buffer;
  readonly shared: SharedBytes | undefined;

  constructor(json: string, isDeflated: boolean) {
    this.#tail = framesOf(piecesOf(messageTail(json)), isDeflated);
    this.shared = sharedBytes(this.#tail);
  }

  /** @see WebSocketFrames.write */
  write(stream: Writable, head: string, taken?: () => void): void {
    stream.cork();
    stream.write(framesOf([pieceMarks.more + head], false));
    stream.write(this.#tail, taken);
    stream.uncork();
  }
}

/** A frame for each text. */
export function framesOf(texts: readonly string[], isDeflated: boolean): Buffer {
  const flags = isDeflated ? finalDeflatedText : finalText;
  const payloads = texts.map((text) => (isDeflated ? deflated(text) : Buffer.from(text)));
  return Buffer.concat(
    payloads.flatMap((payload) => [Buffer.from(frameHead(flags, payload.length), 'latin1'), payload]),
  );
}

/** @returns undefined for small buffers, which count in full for each connection */
export function sharedBytes({ length }: Buffer): SharedBytes | undefined {
  return length > socketLimits.connectionUnsentBytes ? new SharedBytes(length) : undefined;
}

/** @param length of the payload that follows, in bytes */
function frameHead(flags: number, length: number): string {
  if (length < 126) return String.fromCharCode(flags, length);
  if (length < 65_536) return String.fromCharCode(flags, 126, length >> 8, length & 0xff);
  const head = Buffer.alloc(10);
  head[0] = flags;
  head[1] = 127;
  head.writeBigUInt64BE(BigInt(length), 2);
  return head.toString('latin1');
}

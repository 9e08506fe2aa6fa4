/**
 * The outlet of one WebSocket. All that is sent goes through it, so that unsent bytes and partly received messages can
 * be limited. Events are written as prepared frames; ws writes everything else.
 */

import type { Socket } from 'node:net';
import type { GraphQLError } from 'graphql';
import { WebSocket } from 'ws';
import { pieceLimits } from '../../common/limits/pieces.ts';
import { socketLimits } from '../../common/limits/sockets.ts';
import { isLongMessage, piecesOf } from '../../common/message-pieces.ts';
import type { Turns } from '../../replica/environment/turns.ts';
import { isWorthDeflating } from '../compression/deflated-message.ts';
import { InflatedFragments } from '../compression/inflated-fragments.ts';
import type { SecretFinder } from '../operation/result.ts';
import type { Connection, Outlet } from '../subscriptions/connection.ts';
import type { Payload } from '../subscriptions/payload.ts';
import { framesOf } from '../subscriptions/web-socket-frames.ts';
import type { SocketBuffer, SocketBuffers } from '../traffic/socket-buffers.ts';
import { takenBytes } from '../traffic/taken-bytes.ts';
import { PostponedAnswers } from './postponed.ts';
import type { Line } from './signs-of-life.ts';

/** Close code Try Again Later (IANA, WebSocket Close Code Number Registry): clients reconnect. */
export const tryAgainLater = 1013;
/** Closes a socket whose client should go on at another replica. */
export const serviceRestart = { code: 1012, reason: 'Service restart' };
/** The maximum length of a close frame's reason (RFC 6455, sections 5.5 and 5.5.1). */
const reasonBytes = 123;
/** The header of a masked control frame from a client (RFC 6455, section 5.2). */
const controlHeadBytes = 6;

export interface WebSocketOutletOptions {
  readonly socket: WebSocket;
  /** The stream that ws writes to. ws compresses nothing, so it writes whole frames, which can be interleaved. */
  readonly stream: Socket;
  readonly socketBuffers: SocketBuffers;
  /** Whether the client takes compressed messages. */
  readonly deflates?: boolean;
  /** Called with the id of a subscription that ended, unless its client completed it. */
  ended(id: string): void;
  /** Called when the server closes the connection: its client may take long to agree. */
  closing?(): void;
}

export class WebSocketOutlet implements Outlet, Line {
  /** One tick serves all readers of an event. */
  static readonly #corked: WebSocketOutlet[] = [];
  readonly #socket: WebSocket;
  readonly #stream: Socket;
  readonly #buffer: SocketBuffer;
  readonly #measure: () => void;
  readonly #taken: () => void;
  /** The number of unsent frames of ws: a small one takes more memory than its bytes. */
  #unsentFrames = 0;
  /** About how many bytes of an incomplete message have been received. */
  #unfinishedBytes = 0;
  /** Undefined if the client cannot compress. */
  readonly #fragments: InflatedFragments | undefined;
  readonly #deflates: boolean;
  #isCorked = false;
  #isGathering = false;
  /** Undefined until the first is postponed: most connections have none. */
  #postponed: PostponedAnswers | undefined;
  readonly #ended: (id: string) => void;
  readonly #closing: (() => void) | undefined;
  /** Set once: the connection that uses this outlet. */
  connection: Connection | undefined;
  /** Whether long messages go in pieces. */
  sendsPieces = false;
  /** The value of `#unfinishedBytes` at the last look. */
  #unfinishedAtLook = 0;
  /** The bytes before the last ping that the client has answered. */
  #confirmedBytes = 0;

  constructor({ socket, stream, socketBuffers, ended, closing, deflates = false }: WebSocketOutletOptions) {
    this.#deflates = deflates;
    this.#fragments = socket.extensions ? new InflatedFragments() : undefined;
    this.#socket = socket;
    this.#stream = stream;
    this.#ended = ended;
    this.#closing = closing;
    this.#buffer = socketBuffers.open(this, () => socket.terminate());
    this.#measure = () => this.#buffer.written();
    this.#taken = () => {
      this.#unsentFrames -= 1;
      this.#buffer.written();
    };
    stream.once('close', () => this.#buffer.close());
    stream.on('drain', () => {
      this.#measure();
      this.connection?.drained();
    });
  }

  get unsentBytes(): number {
    return this.#stream.writableLength + this.#unsentFrames * socketLimits.frameOverheadBytes;
  }

  get bufferedBytes(): number {
    return this.unsentBytes + (this.#holdsUnfinished ? this.#unfinishedBytes : 0) + (this.#fragments?.bytes ?? 0);
  }

  get takenBytes(): number {
    return takenBytes(this.#stream);
  }

  /**
   * The bytes received from a client that reads pieces. Its pings show its progress, which network buffers may hide for
   * minutes.
   */
  get reportedBytes(): number | undefined {
    return this.sendsPieces ? this.receivedBytes : undefined;
  }

  get isReadingPieces(): boolean {
    return this.sendsPieces && this.takenBytes - this.#confirmedBytes > pieceLimits.pieceCharacters;
  }

  get receivedBytes(): number {
    return this.#stream.bytesRead;
  }

  get isOpen(): boolean {
    return this.#socket.readyState === WebSocket.OPEN;
  }

  /** Must be called with received bytes before ws parses them. */
  receiving(chunk: Buffer): void {
    this.#unfinishedBytes += chunk.length;
    this.#fragments?.receive(chunk);
    if (this.#holdsUnfinished || this.#fragments) this.#measure();
  }

  /** Must be called when a message is complete. */
  received(): void {
    const held = this.#holdsUnfinished;
    this.#unfinishedBytes = 0;
    if (held) this.#measure();
  }

  /** Must be called for a ping or pong, which may arrive in the middle of a message. */
  receivedControl(data: Buffer): void {
    this.#unfinishedBytes -= data.length + controlHeadBytes;
  }

  /**
   * Called at intervals. A client's pings wait behind its own long message, so the server sends pongs unasked to show
   * that bytes are arriving.
   */
  reportProgress(): void {
    const isArriving = this.#unfinishedBytes > Math.max(this.#unfinishedAtLook, 0);
    this.#unfinishedAtLook = this.#unfinishedBytes;
    if (isArriving && this.sendsPieces) this.send('{"type":"pong"}');
  }

  get #holdsUnfinished(): boolean {
    return this.#unfinishedBytes > socketLimits.connectionUnsentBytes;
  }

  /** @param id the beginning of the message, from `messageHead` */
  write(id: string, payload: Payload, compressUnless?: SecretFinder): void {
    if (!this.isOpen) return;
    if ((this.connection?.size ?? 0) > 1) this.cork();
    const frames = this.#framesOf(payload, this.#deflates ? compressUnless : undefined);
    const isCorked = this.#corkPostponed();
    frames.write(this.#stream, id, frames.shared && this.#buffer.share(frames.shared));
    // The stream is uncorked now, and not in the next tick, because a presence room measures the time that its readers
    // take.
    if (isCorked) this.#stream.uncork();
    this.#measure();
  }

  #framesOf(payload: Payload, compressUnless: SecretFinder | undefined) {
    if (this.sendsPieces && isLongMessage(payload.json))
      return compressUnless ? payload.deflatedPieces(compressUnless) : payload.pieces;
    return compressUnless ? payload.deflatedFrames(compressUnless) : payload.webSocketFrames;
  }

  end(head: string, error: GraphQLError | undefined): void {
    const { id } = JSON.parse(`${head}}`);
    this.#ended(id);
    const message = error === undefined ? { id, type: 'complete' } : { id, type: 'error', payload: [error] };
    this.send(JSON.stringify(message));
  }

  /** Sends a message of the protocol. Closes the connection if too much is unsent already. */
  send(text: string, compressUnless?: SecretFinder): void {
    if (this.#postponed?.keep(text)) return;
    this.#sendPostponed();
    this.#send(text, this.#deflates && isWorthDeflating(text) && compressUnless?.areIn(text) === false);
  }

  /** Lets the answer to this operation wait for the next message. */
  postpone(id: string): void {
    this.#postponed ??= new PostponedAnswers(() => this.#sendPostponed());
    this.#postponed.expect(id);
  }

  #sendPostponed(): void {
    if (this.#corkPostponed()) this.#stream.uncork();
  }

  /** @returns whether there were postponed answers: they are then in the stream, which the caller must uncork */
  #corkPostponed(): boolean {
    const texts = this.#postponed?.take();
    if (texts === undefined || texts.length === 0) return false;
    this.#stream.cork();
    for (const text of texts) this.#send(text);
    return true;
  }

  #send(text: string, isDeflated = false): void {
    if (!this.#mayWrite()) return;
    this.#unsentFrames += 1;
    if (this.sendsPieces && isLongMessage(text)) this.#stream.write(framesOf(piecesOf(text), isDeflated), this.#taken);
    else if (isDeflated) this.#stream.write(framesOf([text], true), this.#taken);
    else {
      // Node reserves three bytes for each character of a queued string.
      const data = text.length > socketLimits.copiedFrameBytes ? Buffer.from(text) : text;
      this.#socket.send(data, { binary: false, compress: false }, this.#taken);
    }
    this.#measure();
  }

  /** Answers a ping (RFC 6455). */
  pong(data: Buffer): void {
    if (!this.#mayWrite()) return;
    this.#unsentFrames += 1;
    this.#socket.pong(data, false, this.#taken);
    this.#measure();
  }

  /** Must be called for a pong, which repeats the data of its ping. */
  confirmed(data: Buffer): void {
    this.#confirmedBytes = Number.parseInt(data.toString('latin1'), 36) || this.#confirmedBytes;
  }

  /** Sends a ping. For a reader of pieces, it names the bytes before it. */
  ping(): void {
    if (this.isOpen) this.#socket.ping(this.sendsPieces ? this.takenBytes.toString(36) : undefined);
  }

  /** Closes the connection; a reason that is too long for its frame is truncated. */
  close(code: number, reason: string): void {
    this.#sendPostponed();
    this.#socket.close(code, shortened(reason));
    this.#closing?.();
  }

  /** Cuts the connection off if too much is unsent, as a close frame would wait behind all that. */
  closeUnread(): void {
    if (this.unsentBytes > socketLimits.socketUnsentBytes) this.#buffer.cutOff();
    else this.close(tryAgainLater, 'the client does not read what was sent');
  }

  #mayWrite(): boolean {
    if (!this.isOpen) return false;
    if (this.unsentBytes <= socketLimits.socketUnsentBytes) return true;
    this.closeUnread();
    return false;
  }

  /** Collects what one tick writes into one system call. */
  cork(): void {
    if (this.#isCorked) return;
    this.#isCorked = true;
    this.#stream.cork();
    if (WebSocketOutlet.#corked.push(this) === 1) process.nextTick(WebSocketOutlet.#uncorkAll);
  }

  /** Collects what is written until the next turn into one system call. */
  gather(turns: Pick<Turns, 'inNextTurn'>): void {
    if (this.#isGathering) return;
    this.#isGathering = true;
    this.#stream.cork();
    turns.inNextTurn(() => {
      this.#isGathering = false;
      this.#stream.uncork();
      this.#measure();
    });
  }

  static #uncorkAll(): void {
    for (const outlet of WebSocketOutlet.#corked.splice(0)) {
      outlet.#isCorked = false;
      outlet.#stream.uncork();
      outlet.#measure();
    }
  }
}

function shortened(reason: string): string {
  // One more character than fits, so that the loop is short and adds the ellipsis.
  let shown = reason.slice(0, reasonBytes + 1);
  while (Buffer.byteLength(shown) > reasonBytes) shown = `${shown.slice(0, -2)}…`;
  return shown;
}

/**
 * One tunnel. It is the client of a WebSocket in memory, so the order, the tokens, the presence and the limits of
 * sockets all apply. It keeps each message until its own client confirms it.
 */
import type { WebSocket } from 'ws';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { tunnelLimits } from '../../../common/limits/tunnels.ts';
import { brokenOff, type Closure, type TunnelRead, type TunnelWrite } from '../../../common/tunnel-format.ts';
import type { SocketBuffer, SocketBuffers } from '../../traffic/socket-buffers.ts';
import { withinTime } from '../../traffic/within-time.ts';
import type { Call, Reply } from './calls.ts';

export interface TunnelOptions {
  /** Is open. */
  readonly socket: WebSocket;
  readonly subject: string | undefined;
  readonly socketBuffers: SocketBuffers;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  ended(): void;
}

export const gone: Reply = { messages: [], closure: brokenOff };
const replaced: Reply = { messages: [], isReplaced: true };

export class Tunnel {
  readonly #options: TunnelOptions;
  readonly #socket: WebSocket;
  readonly #buffer: SocketBuffer;
  readonly #looks = setInterval(() => this.#look(), socketLimits.lookMilliseconds).unref();
  readonly #unconfirmed: string[] = [];
  #unconfirmedCharacters = 0;
  #confirmed = 0;
  #writtenCharacters = 0;
  #calledAt: number;
  #closure: Closure | undefined;
  /** Wakes the newest read. */
  #wake = () => {};

  constructor(options: TunnelOptions) {
    const { socket, socketBuffers, elapsed } = options;
    this.#options = options;
    this.#socket = socket;
    this.#calledAt = elapsed();
    this.#buffer = socketBuffers.open(this, () => this.end());
    socket.on('message', (data) => this.#keep(String(data)));
    socket.on('close', (code, reason) => {
      this.#closure = { code, reason: String(reason) };
      this.#wake();
    });
  }

  get bufferedBytes(): number {
    return tunnelLimits.overheadBytes + this.#unconfirmedCharacters + this.#socket.bufferedAmount;
  }

  async answer({ subject, write, read, closes, passed }: Call): Promise<Reply> {
    if (subject !== this.#options.subject) return gone;
    const skipsText = write !== undefined && write.offset > this.#writtenCharacters;
    const skipsMessages = read !== undefined && read.received > this.#confirmed + this.#unconfirmed.length;
    if (closes || skipsText || skipsMessages) {
      this.end();
      return gone;
    }
    this.#calledAt = this.#options.elapsed();
    if (write) this.#write(write);
    if (read) this.#confirm(read.received);
    this.#buffer.written();
    return read ? await this.#read(read, read.received + passed) : { messages: [] };
  }

  end(): void {
    clearInterval(this.#looks);
    this.#socket.terminate();
    this.#buffer.close();
    this.#options.ended();
  }

  /** An unfinished message goes on as a fragment, so the socket's limits count it. */
  #write({ offset, text }: TunnelWrite): void {
    const fresh = text.slice(this.#writtenCharacters - offset);
    this.#writtenCharacters += fresh.length;
    const messages = fresh.split('\n');
    const unfinished = messages.pop();
    for (const message of messages) this.#socket.send(message);
    if (unfinished) this.#socket.send(unfinished, { fin: false });
  }

  #keep(message: string): void {
    this.#unconfirmed.push(message);
    this.#unconfirmedCharacters += message.length;
    // The paused socket makes the session merge its events, as for any slow client (L33).
    if (this.#isFull) this.#socket.pause();
    this.#buffer.written();
    this.#wake();
  }

  #confirm(received: number): void {
    if (received <= this.#confirmed) return;
    const messages = this.#unconfirmed.splice(0, received - this.#confirmed);
    for (const { length } of messages) this.#unconfirmedCharacters -= length;
    this.#confirmed = received;
    if (!this.#isFull) this.#socket.resume();
  }

  get #isFull(): boolean {
    return this.#unconfirmedCharacters >= tunnelLimits.readCharacters;
  }

  async #read({ characters, waitMilliseconds }: TunnelRead, position: number): Promise<Reply> {
    const hasNews = this.#closure !== undefined || position < this.#confirmed + this.#unconfirmed.length;
    if (!hasNews && waitMilliseconds > 0 && !(await this.#waitForNews(waitMilliseconds))) return replaced;
    if (position < this.#confirmed) return replaced;
    const messages: string[] = [];
    let room = characters;
    for (const message of this.#unconfirmed.slice(position - this.#confirmed)) {
      if (room <= 0) return { messages };
      messages.push(message);
      room -= message.length;
    }
    if (this.#closure) this.end();
    return { messages, closure: this.#closure };
  }

  /** @returns false if a newer read waits instead */
  async #waitForNews(milliseconds: number): Promise<boolean> {
    this.#wake();
    const woken = new Promise<void>((resolve) => {
      this.#wake = resolve;
    });
    const own = this.#wake;
    await withinTime(woken, milliseconds);
    return this.#wake === own;
  }

  #look(): void {
    if (this.#options.elapsed() - this.#calledAt > tunnelLimits.abandonedMilliseconds) this.end();
    // A paused socket sees no pings, so it sends a pong unasked to stay alive.
    else if (this.#socket.isPaused) this.#socket.pong();
  }
}

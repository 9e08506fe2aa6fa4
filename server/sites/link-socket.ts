/** The WebSocket between two sites, at either end: compression, signs of life, and bounds on what passes. */
import type { Duplex } from 'node:stream';
import type { PerMessageDeflateOptions, WebSocket } from 'ws';
import type { linkLimits } from '../../common/limits/linked-sites.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import type { SiteConnection, SiteSocket } from '../../replica/sites.ts';

export type LinkLimits = { readonly [Name in keyof typeof linkLimits]: number };

/**
 * Without a shared context, ws leaves short messages as they are, and so a single write waits for no thread. The window
 * and the memory level are below zlib's defaults, as each connection keeps their buffers once it has used them.
 */
export const compression: PerMessageDeflateOptions = {
  serverNoContextTakeover: true,
  clientNoContextTakeover: true,
  serverMaxWindowBits: 13,
  zlibDeflateOptions: { level: 3, memLevel: 6 },
  threshold: 512,
};

/** A hub does not demand this window, as a proxy that makes its own offer may name none. */
export const offeredCompression: PerMessageDeflateOptions = { ...compression, clientMaxWindowBits: 13 };

export interface LinkSocketOptions {
  /** Names the other end in problems. */
  readonly other: 'hub' | 'spoke';
  readonly limits: LinkLimits;
  readonly timers: Timers;
}

export interface LinkEnd {
  /** A line for the operator; undefined if one of the sites closed the link in order. */
  readonly problem: string | undefined;
  /** Whether a site gave the problem, and not the network. */
  readonly isRefusal: boolean;
}

const goingAway = 1001;

export class LinkSocket<Connection extends SiteConnection> {
  readonly connection: Connection;
  /** Settles once the socket is closed. Never rejects. */
  readonly ended: Promise<LinkEnd>;
  readonly #socket: WebSocket;
  readonly #options: LinkSocketOptions;
  #fault: string | undefined;
  #look: Disposable;
  /** The looks since the last byte came. They count in place of time, as this process may have been suspended. */
  #silentLooks = 0;
  #isClosing = false;
  /** Until when the messages so far use up the allowed rate. */
  #spentUntil = 0;
  #pause: Disposable | undefined;

  /** @param stream the one below the socket @param connect must not throw */
  constructor(
    socket: WebSocket,
    stream: Duplex,
    options: LinkSocketOptions,
    connect: (socket: SiteSocket) => Connection,
  ) {
    this.#socket = socket;
    this.#options = options;
    this.#look = this.#lookLater();
    // Any byte counts: on a slow link, a ping may wait behind megabytes.
    stream.on('data', () => {
      if (!this.#isClosing) this.#silentLooks = 0;
    });
    socket.on('message', (data, isBinary) => {
      if (!isBinary || !Buffer.isBuffer(data)) return this.connection.end(`the ${options.other} sent text, not bytes`);
      this.#spend(data.length);
      this.connection.receive(data);
    });
    socket.on('ping', (data) => {
      this.#spend(0);
      if (socket.bufferedAmount === 0) socket.pong(data);
    });
    socket.on('pong', () => this.#spend(0));
    socket.on('error', ({ message }) => {
      this.#fault ??= `the ${options.other} sent what is no valid message (${message})`;
      this.connection.end();
    });
    this.ended = new Promise<number>((resolve) => socket.once('close', resolve)).then((code) => this.#closed(code));
    this.connection = connect({ send: (message) => this.#send(message), close: () => this.#close() });
  }

  /** Ends the connection without waiting for the other site. */
  terminate(): void {
    this.connection.end();
    this.#socket.terminate();
  }

  #send(message: Uint8Array): void {
    // The protocol sends against credit. This is for an end that gives credit, and does not read.
    if (this.#socket.bufferedAmount > this.#options.limits.unsentBytes)
      this.#fail(`the ${this.#options.other} does not read what it is sent`);
    else this.#socket.send(message);
  }

  #close(): void {
    this.#isClosing ||= this.#socket.readyState === this.#socket.OPEN;
    this.#socket.close(goingAway);
  }

  #fail(problem: string): void {
    if (!this.#isClosing) this.#fault ??= problem;
    this.#socket.terminate();
  }

  #lookLater(): Disposable {
    const { timers, other, limits } = this.#options;
    return timers.after(limits.pingMilliseconds, () => {
      this.#look = this.#lookLater();
      if (this.#pause === undefined) this.#silentLooks += 1;
      const seconds = (limits.silentPings * limits.pingMilliseconds) / 1_000;
      if (this.#silentLooks > limits.silentPings) this.#fail(`the ${other} was silent for ${seconds} seconds`);
      else this.#socket.ping();
    });
  }

  /** S22. Stops reading from a spoke that is more than a second ahead of the allowed rate. */
  #spend(bytes: number): void {
    const { timers, other, limits } = this.#options;
    if (other === 'hub') return;
    const now = timers.now();
    const cost = 1_000 * Math.max(1 / limits.messagesPerSecond, bytes / limits.bytesPerSecond);
    // The bound is for a clock that was set back.
    this.#spentUntil = Math.min(Math.max(this.#spentUntil, now), now + limits.steadyMilliseconds) + cost;
    if (this.#pause === undefined) this.#pace(now);
  }

  /** What had come before a pause is still handed on, so the end of each pause looks again. */
  #pace(now: number): void {
    const milliseconds = this.#spentUntil - now - 1_000;
    if (milliseconds < 1) return;
    this.#socket.pause();
    this.#pause = this.#options.timers.after(milliseconds, () => {
      this.#pause = undefined;
      this.#socket.resume();
      this.#pace(now + milliseconds);
    });
  }

  async #closed(code: number): Promise<LinkEnd> {
    this.#look[Symbol.dispose]();
    this.#pause?.[Symbol.dispose]();
    const isInOrder = this.#isClosing || code === goingAway;
    this.connection.end();
    const refusal = await this.connection.ended;
    if (refusal !== undefined) return { problem: refusal, isRefusal: true };
    const lost = isInOrder ? undefined : `the connection to the ${this.#options.other} was lost`;
    return { problem: this.#fault ?? lost, isRefusal: false };
  }
}

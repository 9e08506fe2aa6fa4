/** One end of a simulated TCP connection, with what Node's HTTP and `ws` ask of a socket. */
import { createRequire } from 'node:module';
import { Duplex } from 'node:stream';
import type { Process } from '../../simulation/process.ts';

export type Packet = Buffer | 'open' | 'end' | 'ECONNRESET' | 'ECONNREFUSED';

/** A writer waits once it is so far ahead of its reader. */
const windowBytes = 128 * 1_024;

const openSockets = new Set<Socket>();

/**
 * Node holds the HTTP parser of a socket until that closes, and with it the socket's whole world. To close the sockets
 * would run the code of a world that has ended, so they only lose their parsers.
 */
export function abandonSockets(): void {
  const { freeParser } = createRequire(import.meta.url)('node:_http_common');
  for (const socket of openSockets) freeParser(Reflect.get(socket, 'parser'), null, socket);
  openSockets.clear();
}

export class Socket extends Duplex {
  readonly remoteAddress = '127.0.0.1';
  /** Undefined until a server accepts the connection. */
  process: Process | undefined;
  bytesRead = 0;
  /** The bytes that the operating system would have accepted. */
  bytesWritten = 0;
  readonly #send: (packet: Packet) => void;
  readonly #acknowledge: (bytes: number) => void;
  readonly #arrived: Packet[] = [];
  #sent = 0;
  #acknowledged = 0;
  #written: (() => void) | undefined;
  #isFull = false;
  #timeout: NodeJS.Timeout | undefined;

  /** @param acknowledge tells the other end how many bytes this end has read */
  constructor(send: (packet: Packet) => void, acknowledge: (bytes: number) => void) {
    super({ allowHalfOpen: false, highWaterMark: 16 * 1_024 });
    this.#send = (packet) => this.process?.isAlive !== false && send(packet);
    this.#acknowledge = acknowledge;
    this.on('error', () => {});
    this.on('close', () => openSockets.delete(this));
    openSockets.add(this);
  }

  get isGone(): boolean {
    return this.destroyed || this.process?.isAlive === false;
  }

  receive(packet: Packet): void {
    this.#arrived.push(packet);
    this.process?.deliver(() => this.#readArrived());
  }

  acknowledged(bytes: number): void {
    this.#acknowledged = bytes;
    this.process?.deliver(() => this.#fillWindow());
  }

  override _read(): void {
    if (!this.#isFull) return;
    this.#isFull = false;
    this.process?.timers.after(0, () => this.#readArrived());
  }

  override _writev(chunks: { chunk: Buffer }[], written: () => void): void {
    const bytes = Buffer.concat(chunks.map(({ chunk }) => chunk));
    this.#sent += bytes.length;
    this.#written = written;
    if (bytes.length > 0) this.#send(bytes);
    this.#fillWindow();
  }

  override _final(done: () => void): void {
    this.#send('end');
    done();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#timeout);
    const dropsBytes = this.#written !== undefined || this.#arrived.some((packet) => typeof packet !== 'string');
    if (dropsBytes) this.#send('ECONNRESET');
    else if (!this.writableFinished) this.#send('end');
    this.#finishWrite();
    done(error);
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  setTimeout(milliseconds: number, listener?: () => void): this {
    clearTimeout(this.#timeout);
    if (milliseconds > 0) this.#timeout = setTimeout(() => this.emit('timeout'), milliseconds);
    if (listener && milliseconds > 0) this.once('timeout', listener);
    else if (listener) this.off('timeout', listener);
    return this;
  }

  readonly setNoDelay = (): this => this;
  readonly setKeepAlive = (): this => this;
  readonly ref = (): this => this;
  readonly unref = (): this => this;

  #fillWindow(): void {
    this.#timeout?.refresh();
    this.bytesWritten = Math.min(this.#sent, this.#acknowledged + windowBytes);
    if (this.bytesWritten === this.#sent) this.#finishWrite();
  }

  #finishWrite(): void {
    const written = this.#written;
    this.#written = undefined;
    written?.();
  }

  #readArrived(): void {
    // A reset does not wait for a slow reader.
    while (!this.destroyed && (!this.#isFull || this.#arrived.at(-1) === 'ECONNRESET')) {
      const packet = this.#arrived.shift();
      if (packet === undefined) return;
      if (packet === 'end') this.push(null);
      else if (typeof packet === 'string') this.destroy(Object.assign(new Error(packet), { code: packet }));
      else this.#read(packet);
    }
  }

  #read(bytes: Buffer): void {
    this.#timeout?.refresh();
    this.bytesRead += bytes.length;
    this.#acknowledge(this.bytesRead);
    this.#isFull = !this.push(bytes);
  }
}

/** A TCP proxy that acts as a mobile line. All connections share its rate, and a new connection costs a round trip. */
import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../test/servers/free-port.ts';

export interface Quality {
  readonly bytesPerSecond: number;
  readonly roundTripMilliseconds: number;
}

interface Target {
  readonly port: number;
}

const perfect: Quality = { bytesPerSecond: Number.POSITIVE_INFINITY, roundTripMilliseconds: 0 };

const packetBytes = 1_400;
/** How far a sender may be ahead of the line. */
const queueMilliseconds = 100;

const urlAt = (port: number): string => `http://127.0.0.1:${port}`;

async function until(time: number): Promise<void> {
  if (time > performance.now()) await sleep(time - performance.now());
}

export class Line implements Disposable {
  readonly url: string;
  /** The bytes that have arrived. */
  readonly bytes = { up: 0, down: 0 };
  readonly #quality: Quality;
  readonly #busyUntil = { up: 0, down: 0 };
  readonly #listeners: Server[] = [];
  readonly #sockets = new Set<Socket>();
  readonly #silent = new WeakSet<Socket>();
  #isDead = false;

  private constructor(port: number, quality: Quality) {
    this.url = urlAt(port);
    this.#quality = quality;
  }

  static async open(target: Target, quality = perfect): Promise<Line> {
    const port = await freePort();
    const line = new Line(port, quality);
    await line.#listen(port, target);
    return line;
  }

  /** Lets the same line lead to a further server. @returns the address of that server through the line */
  async extendTo(target: Target): Promise<string> {
    const port = await freePort();
    await this.#listen(port, target);
    return urlAt(port);
  }

  get allBytes(): number {
    return this.bytes.up + this.bytes.down;
  }

  /** Ends the present connections. */
  cut(): void {
    for (const socket of this.#sockets) socket.destroy();
    this.#sockets.clear();
  }

  /** The present connections, and those that begin in this time, lose all bytes for good. */
  async deadSpot(milliseconds: number): Promise<void> {
    for (const socket of this.#sockets) this.#silent.add(socket);
    this.#isDead = true;
    await sleep(milliseconds);
    this.#isDead = false;
  }

  [Symbol.dispose](): void {
    for (const listener of this.#listeners) listener.close();
    this.cut();
  }

  async #listen(port: number, target: Target): Promise<void> {
    const listener = createServer({ allowHalfOpen: true, noDelay: true }, (client) => {
      const server = connect({ port: target.port, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
      void this.#carry(client, server, 'up');
      void this.#carry(server, client, 'down');
    });
    this.#listeners.push(listener);
    await once(listener.listen(port, '127.0.0.1'), 'listening');
  }

  async #carry(from: Socket, to: Socket, direction: 'up' | 'down'): Promise<void> {
    const { bytesPerSecond, roundTripMilliseconds } = this.#quality;
    const pieceBytes = Math.max(packetBytes, Math.floor(bytesPerSecond / 100));
    const passes = () => !to.destroyed && !this.#silent.has(from);
    let delivered = Promise.resolve();
    const deliver = async (piece: Buffer, due: number) => {
      await until(due);
      if (!passes()) return;
      this.bytes[direction] += piece.length;
      to.write(piece);
    };
    this.#sockets.add(from.on('error', () => undefined));
    if (this.#isDead) this.#silent.add(from);
    await sleep(roundTripMilliseconds);
    try {
      for await (const chunk of from) {
        for (let offset = 0; offset < chunk.length && passes(); offset += pieceBytes) {
          const piece: Buffer = chunk.subarray(offset, offset + pieceBytes);
          const sent =
            Math.max(this.#busyUntil[direction], performance.now()) + (1_000 * piece.length) / bytesPerSecond;
          this.#busyUntil[direction] = sent;
          delivered = delivered.then(() => deliver(piece, sent + roundTripMilliseconds / 2));
          await until(sent - queueMilliseconds);
        }
      }
    } catch {
      // A reset ends the connection as a close does.
    }
    await delivered;
    if (passes()) to.destroySoon();
  }
}

/** A TCP proxy that acts as a mobile line. All connections share its rate, and a new connection costs a round trip. */
import { once } from 'node:events';
import { connect, createServer, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePort } from '../../../test/servers/free-port.ts';

export interface Quality {
  readonly bytesPerSecond: number;
  readonly roundTripMilliseconds: number;
}

const perfect: Quality = { bytesPerSecond: Number.POSITIVE_INFINITY, roundTripMilliseconds: 0 };

const packetBytes = 1_400;
/** How far a sender may be ahead of the line. */
const queueMilliseconds = 100;

async function until(time: number): Promise<void> {
  if (time > performance.now()) await sleep(time - performance.now());
}

export class Line implements Disposable {
  readonly url: string;
  /** The bytes that have arrived. */
  readonly bytes = { up: 0, down: 0 };
  readonly #quality: Quality;
  readonly #busyUntil = { up: 0, down: 0 };
  readonly #listener = createServer({ allowHalfOpen: true, noDelay: true });
  readonly #sockets = new Set<Socket>();
  readonly #silent = new WeakSet<Socket>();
  #isDead = false;

  private constructor(port: number, targetPort: number, quality: Quality) {
    this.url = `http://127.0.0.1:${port}`;
    this.#quality = quality;
    this.#listener.listen(port, '127.0.0.1').on('connection', (client) => {
      const server = connect({ port: targetPort, host: '127.0.0.1', allowHalfOpen: true, noDelay: true });
      void this.#carry(client, server, 'up');
      void this.#carry(server, client, 'down');
    });
  }

  static async open({ port }: { readonly port: number }, quality = perfect): Promise<Line> {
    const line = new Line(await freePort(), port, quality);
    await once(line.#listener, 'listening');
    return line;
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
    this.#listener.close();
    this.cut();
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

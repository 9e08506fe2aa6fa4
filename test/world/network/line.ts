/** The way to a server. It has a speed and a delay, and fails as networks do. */
import type { Proxy as FailingProxy } from '../../servers/proxy.ts';
import type { Process } from '../../simulation/process.ts';
import type { Scheduler } from '../../simulation/scheduler.ts';
import { Connection, type Wire } from './connection.ts';
import type { Socket } from './socket.ts';

export interface LineParts {
  readonly name: string;
  readonly port: number;
  readonly scheduler: Scheduler;
  /** @returns false if nobody listens at the port */
  accept(port: number, socket: Socket): boolean;
  arrived(line: string, bytes: Buffer, direction: 'up' | 'down'): void;
}

/** A server, or anything else that listens in the world. */
export interface Destination {
  readonly url: string;
}

export const urlAt = (port: number): string => `http://127.0.0.1:${port}`;

const healthy = { delayMilliseconds: 1, bytesPerSecond: Number.POSITIVE_INFINITY, isFrozen: false, busyUntil: 0 };

export class Line implements FailingProxy {
  readonly port: number;
  /** What a client names to take this line. */
  readonly url: string;
  asked = 0;
  /** How many WebSockets have opened. */
  webSockets = 0;
  isCut = false;
  /** When bytes last reached the client. */
  lastAnswerAt = Number.NEGATIVE_INFINITY;
  /** When the line has ended its connections. */
  readonly resetTimes: number[] = [];
  readonly #parts: LineParts;
  readonly #up: Wire = { ...healthy };
  readonly #down: Wire = { ...healthy };
  readonly #answered = { http: 0, webSocket: 0 };
  #connections: Connection[] = [];
  #destinations: readonly Destination[];
  #accepted = 0;
  #nextCut: Disposable | undefined;
  #passed = (_bytes: number) => {};

  constructor(parts: LineParts, destination: Destination) {
    this.#parts = parts;
    this.#destinations = [destination];
    this.port = parts.port;
    this.url = urlAt(parts.port);
  }

  get held(): number {
    return this.#connections.reduce((sum, { packetsUnderWay }) => sum + packetsUnderWay, 0);
  }

  get answered(): FailingProxy['answered'] {
    return { ...this.#answered };
  }

  /** What has arrived at either end, with all headers. */
  get bytes(): { readonly up: number; readonly down: number } {
    return { up: this.asked, down: this.#answered.http + this.#answered.webSocket };
  }

  /** New connections take turns among the destinations that listen, as behind a load balancer. */
  leadTo(...destinations: readonly Destination[]): void {
    this.#destinations = destinations;
  }

  cut(): void {
    this.isCut = true;
    this.reset();
  }

  /** Ends the present connections. New connections work. */
  reset(): void {
    this.resetTimes.push(this.#parts.scheduler.now);
    for (const connection of this.#connections.splice(0)) connection.reset();
  }

  /** Resets the line at intervals, until `heal`. */
  cutEvery(milliseconds: number): void {
    this.#nextCut?.[Symbol.dispose]();
    this.#nextCut = this.#parts.scheduler.after(milliseconds, () => {
      this.reset();
      this.cutEvery(milliseconds);
    });
  }

  /** Nothing passes for so long, and nobody is told. Afterwards, only new connections work. */
  async deadSpot(milliseconds: number): Promise<void> {
    this.freeze();
    await new Promise<void>((passed) => this.#parts.scheduler.after(milliseconds, passed));
    this.hang();
    this.reopen();
  }

  /** The present connections fall silent for good, as after a change of networks. New connections work. */
  hang(): void {
    for (const connection of this.#connections) connection.hang();
  }

  freeze(what: 'everything' | 'answers' = 'everything'): void {
    this.#up.isFrozen = what === 'everything';
    this.#down.isFrozen = true;
    this.#thaw();
  }

  freezeAfter(bytes: number): Promise<void> {
    return new Promise((frozen) => {
      let left = bytes;
      this.#passed = (length) => {
        left -= length;
        if (left > 0) return;
        this.#passed = () => {};
        this.freeze();
        frozen();
      };
    });
  }

  /** Each way takes this long. */
  delay(milliseconds: number): void {
    this.#up.delayMilliseconds = milliseconds;
    this.#down.delayMilliseconds = milliseconds;
  }

  limit(bytesPerSecond: number, upwardBytesPerSecond = bytesPerSecond): void {
    this.#down.bytesPerSecond = bytesPerSecond;
    this.#up.bytesPerSecond = upwardBytesPerSecond;
  }

  /** Ends a cut or a freeze, and keeps the speed and the delay. */
  reopen(): void {
    this.#up.isFrozen = false;
    this.#down.isFrozen = false;
    this.#thaw();
  }

  /** Ends cuts, freezes, delays and limits. A hanging connection stays silent. */
  heal(): void {
    this.#nextCut?.[Symbol.dispose]();
    Object.assign(this.#up, healthy);
    Object.assign(this.#down, healthy);
    this.#thaw();
  }

  connect(process: Process): Socket {
    const { scheduler, name } = this.#parts;
    let protocol: 'http' | 'webSocket' = 'http';
    const arrived = (bytes: Buffer, direction: 'up' | 'down') => {
      if (bytes.toString('latin1', 0, 12) === 'HTTP/1.1 101') {
        protocol = 'webSocket';
        this.webSockets += 1;
      }
      if (direction === 'up') this.asked += bytes.length;
      else this.#answered[protocol] += bytes.length;
      if (direction === 'down') this.lastAnswerAt = scheduler.now;
      this.#parts.arrived(name, bytes, direction);
      this.#passed(bytes.length);
    };
    const accept = (socket: Socket) => this.#accept(socket);
    const connection = new Connection({ scheduler, up: this.#up, down: this.#down, accept, arrived }, process);
    if (this.isCut || !process.isAlive) connection.reset();
    else this.#connections = [...this.#connections.filter(({ isOver }) => !isOver), connection];
    return connection.client;
  }

  release(process: Process): void {
    for (const connection of this.#connections) connection.release(process);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.cut();
  }

  #thaw(): void {
    this.isCut = false;
    for (const connection of this.#connections) connection.thaw();
  }

  #accept(socket: Socket): boolean {
    const first = this.#accepted++ % this.#destinations.length;
    const inTurn = [...this.#destinations.slice(first), ...this.#destinations.slice(0, first)];
    return inTurn.some(({ url }) => this.#parts.accept(Number(new URL(url).port), socket));
  }
}

/** A TCP connection over a line. The packets of each direction keep their order. */
import type { Process } from '../../simulation/process.ts';
import type { Scheduler } from '../../simulation/scheduler.ts';
import { type Packet, Socket } from './socket.ts';

/** One direction of a line, which all its connections share. */
export interface Wire {
  delayMilliseconds: number;
  bytesPerSecond: number;
  isFrozen: boolean;
  busyUntil: number;
}

export interface ConnectionParts {
  readonly scheduler: Scheduler;
  readonly up: Wire;
  readonly down: Wire;
  /** @returns false if nobody listens */
  accept(socket: Socket): boolean;
  arrived(bytes: Buffer, direction: 'up' | 'down'): void;
}

const smallestPacketBytes = 1_460;
const largestPacketBytes = 16 * 1_024;

export class Connection {
  readonly client: Socket;
  readonly server: Socket;
  readonly #parts: ConnectionParts;
  readonly #up: Way;
  readonly #down: Way;

  constructor(parts: ConnectionParts, process: Process) {
    const { scheduler } = parts;
    this.#parts = parts;
    this.#up = new Way(scheduler, parts.up, (packet) => this.#arrive(packet, 'up'));
    this.#down = new Way(scheduler, parts.down, (packet) => this.#arrive(packet, 'down'));
    this.client = new Socket(this.#up.send, (bytes) => this.server.acknowledged(bytes));
    this.server = new Socket(this.#down.send, (bytes) => this.client.acknowledged(bytes));
    this.client.process = process;
    this.#up.send('open');
  }

  get isOver(): boolean {
    return this.client.isGone && this.server.isGone;
  }

  get packetsUnderWay(): number {
    return this.#up.length + this.#down.length;
  }

  /** Nothing arrives any more, and neither end is told. */
  hang(): void {
    this.#up.drop();
    this.#down.drop();
  }

  reset(): void {
    this.hang();
    if (this.server.process === undefined) this.server.destroy();
    for (const socket of [this.client, this.server]) this.#parts.scheduler.after(0, () => socket.receive('ECONNRESET'));
  }

  thaw(): void {
    this.#up.thaw();
    this.#down.thaw();
  }

  /** The operating system closes the sockets of a dead process. */
  release(process: Process): void {
    if (this.client.process === process) this.#up.send('ECONNRESET');
    if (this.server.process === process) this.#down.send('ECONNRESET');
  }

  #arrive(packet: Packet, direction: 'up' | 'down'): void {
    const socket = direction === 'up' ? this.server : this.client;
    const back = direction === 'up' ? this.#down : this.#up;
    if (packet === 'open') this.#open();
    else if (typeof packet === 'string') socket.receive(packet);
    else if (socket.isGone) back.send('ECONNRESET');
    else {
      this.#parts.arrived(packet, direction);
      socket.receive(packet);
    }
  }

  #open(): void {
    if (this.#parts.accept(this.server)) return;
    this.#down.send('ECONNREFUSED');
    this.server.destroy();
  }
}

/** One direction of a connection. Only one of its packets waits for the wire, so connections share the speed. */
class Way {
  readonly #scheduler: Scheduler;
  readonly #wire: Wire;
  readonly #arrive: (packet: Packet) => void;
  #unsent: Packet[] = [];
  #flying: Packet[] = [];
  /** How many flying packets a frozen wire has held back. */
  #overdue = 0;
  #isSending = false;
  #isDropped = false;

  constructor(scheduler: Scheduler, wire: Wire, arrive: (packet: Packet) => void) {
    this.#scheduler = scheduler;
    this.#wire = wire;
    this.#arrive = arrive;
  }

  /** A frozen wire moves nothing. */
  get length(): number {
    return this.#wire.isFrozen ? 0 : this.#unsent.length + this.#flying.length;
  }

  readonly send = (packet: Packet): void => {
    if (this.#isDropped) return;
    if (packet === 'ECONNRESET') this.#unsent = this.#unsent.filter((unsent) => typeof unsent === 'string');
    this.#unsent.push(packet);
    this.#transmit();
  };

  drop(): void {
    this.#isDropped = true;
    this.#unsent = [];
    this.#flying = [];
  }

  thaw(): void {
    for (; this.#overdue > 0; this.#overdue -= 1) this.#scheduler.after(0, this.#land);
    this.#transmit();
  }

  #transmit(): void {
    const wire = this.#wire;
    const { now } = this.#scheduler;
    while (!this.#isSending && !wire.isFrozen) {
      const packet = this.#nextPacket();
      if (packet === undefined) return;
      const bytes = typeof packet === 'string' ? 0 : packet.length;
      wire.busyUntil = Math.max(now, wire.busyUntil) + (1_000 * bytes) / wire.bytesPerSecond;
      const sending = wire.busyUntil - now;
      this.#flying.push(packet);
      this.#scheduler.after(sending + wire.delayMilliseconds, this.#land);
      this.#isSending = sending > 0;
      if (this.#isSending) this.#scheduler.after(sending, this.#sent);
    }
  }

  /** A fast wire takes larger packets than TCP does, which saves events. */
  #nextPacket(): Packet | undefined {
    const first = this.#unsent.shift();
    const inTenthOfSecond = Math.floor(this.#wire.bytesPerSecond / 10);
    const size = Math.min(largestPacketBytes, Math.max(smallestPacketBytes, inTenthOfSecond));
    if (first === undefined || typeof first === 'string' || first.length <= size) return first;
    this.#unsent.unshift(first.subarray(size));
    return first.subarray(0, size);
  }

  readonly #sent = (): void => {
    this.#isSending = false;
    this.#transmit();
  };

  readonly #land = (): void => {
    if (this.#wire.isFrozen) {
      this.#overdue += 1;
      return;
    }
    const packet = this.#flying.shift();
    if (packet !== undefined) this.#arrive(packet);
  };
}

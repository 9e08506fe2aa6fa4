/** The ports of a world. Their addresses look like loopback, but no byte leaves the process. */
import type { Server } from 'node:http';
import type { Process } from '../../simulation/process.ts';
import type { Scheduler } from '../../simulation/scheduler.ts';
import { type Destination, Line, type LineParts, urlAt } from './line.ts';
import type { Socket } from './socket.ts';

export class Network {
  readonly #scheduler: Scheduler;
  readonly #arrived: LineParts['arrived'];
  readonly #lines = new Map<number, Line>();
  readonly #listeners = new Map<number, { readonly server: Server; readonly process: Process }>();
  readonly #entrances = new Map<number, { readonly line: Line; readonly process: Process }>();
  readonly #toNowhere: Line;
  #nextPort = 20_000;

  constructor(scheduler: Scheduler, arrived: LineParts['arrived']) {
    this.#scheduler = scheduler;
    this.#arrived = arrived;
    this.#toNowhere = this.openLine('nowhere');
  }

  get isCarrying(): boolean {
    return [...this.#lines.values()].some(({ held }) => held > 0);
  }

  /** Without a destination, the line leads to whoever listens at its own port. */
  openLine(name: string, destination?: Destination): Line {
    const port = this.#nextPort++;
    const parts = { name, port, scheduler: this.#scheduler, accept: this.#accept, arrived: this.#arrived };
    const line = new Line(parts, destination ?? { url: urlAt(port) });
    this.#lines.set(port, line);
    return line;
  }

  /** Servers share Node's globals, so only a URL of its own tells which server has opened a connection. */
  entrance(line: Line, process: Process): string {
    const port = this.#nextPort++;
    this.#entrances.set(port, { line, process });
    return urlAt(port);
  }

  listen(port: number, server: Server, process: Process): Disposable {
    this.#listeners.set(port, { server, process });
    return { [Symbol.dispose]: () => this.#listeners.delete(port) };
  }

  connect(port: number, process: Process): Socket {
    const entrance = this.#entrances.get(port);
    if (entrance) return entrance.line.connect(entrance.process);
    const line = this.#lines.get(port) ?? this.#toNowhere;
    return line.connect(process);
  }

  /** Closes the sockets of a dead process. */
  release(process: Process): void {
    for (const line of this.#lines.values()) line.release(process);
  }

  readonly #accept = (port: number, socket: Socket): boolean => {
    const listener = this.#listeners.get(port);
    if (!listener?.process.isAlive) return false;
    socket.process = listener.process;
    socket.allowHalfOpen = true;
    listener.server.emit('connection', socket);
    return true;
  };
}

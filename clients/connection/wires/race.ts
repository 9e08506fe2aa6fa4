/**
 * Opens transports (wires) side by side, until the server acknowledges one. A slow network, an outage and a proxy that
 * swallows upgrades all look alike, so a silent transport stays in the race while the next one starts.
 */
import { CloseCode, type ConnectionAckMessage, MessageType } from 'graphql-ws/client';
import { brokenOff } from '../../../common/tunnel-format.ts';
import type { Ending, Wire } from './wire.ts';

/** @returns undefined if the platform has no such wire */
export type OpenWire = () => Wire | undefined;

export interface RaceListener {
  /** Must give the wire a new listener, or close it. */
  won(wire: Wire, acknowledgement: ConnectionAckMessage): void;
  failed(ending: Ending): void;
}

const headStartMilliseconds = 3_000;
const longestRaceMilliseconds = 30_000;
/** A refused tunnel shows that the line works, so a silent WebSocket gets only this much longer. */
const afterRefusalMilliseconds = 7_000;

/** A replica that shuts down sends its clients to the others. */
export const serviceRestart = 1012;
const tryAgainLater = 1013;

const answers: ReadonlySet<number> = new Set([
  serviceRestart,
  CloseCode.BadRequest,
  CloseCode.Unauthorized,
  CloseCode.Forbidden,
]);

/** Whether a working server has closed the wire. */
export const isAnswer = ({ code }: Ending): boolean => answers.has(code);

/** Whether the server would treat any other wire alike. */
export const isVerdict = (ending: Ending): boolean => isAnswer(ending) || ending.code === tryAgainLater;

export class Race {
  readonly #waiting: OpenWire[];
  readonly #openSpare: OpenWire | undefined;
  readonly #listener: RaceListener;
  readonly #running = new Set<Wire>();
  readonly #starts = setInterval(() => this.#startNext(), headStartMilliseconds);
  readonly #deadline = setTimeout(() => this.#fail(), longestRaceMilliseconds);
  #earlyDeadline: ReturnType<typeof setTimeout> | undefined;
  #spare: Wire | undefined;
  #ending: Ending = brokenOff;

  /** @param openSpare while all entrants are silent, each of its wires takes the place of the former */
  constructor(entrants: readonly OpenWire[], openSpare: OpenWire | undefined, listener: RaceListener) {
    this.#waiting = [...entrants];
    this.#openSpare = openSpare;
    this.#listener = listener;
    this.#startNext();
  }

  stop(): void {
    clearInterval(this.#starts);
    clearTimeout(this.#deadline);
    clearTimeout(this.#earlyDeadline);
    for (const wire of this.#running) wire.close();
    this.#running.clear();
  }

  #startNext(): void {
    for (let open = this.#waiting.shift(); open; open = this.#waiting.shift()) if (this.#enter(open())) return;
    if (this.#spare && this.#running.delete(this.#spare)) this.#spare.close();
    this.#spare = this.#enter(this.#openSpare?.());
  }

  #enter(wire: Wire | undefined): Wire | undefined {
    if (wire === undefined) return undefined;
    this.#running.add(wire);
    wire.listener = {
      message: (message) => {
        if (message.type !== MessageType.ConnectionAck) return;
        this.#running.delete(wire);
        this.stop();
        this.#listener.won(wire, message);
      },
      ended: (ending) => {
        this.#running.delete(wire);
        if (ending.refusal) this.#earlyDeadline ??= setTimeout(() => this.#fail(), afterRefusalMilliseconds);
        if (isVerdict(ending) || ending.refusal?.isTemporary) this.#ending = ending;
        if (isVerdict(ending) || this.#running.size + this.#waiting.length === 0) this.#fail();
        else if (this.#waiting.length > 0) this.#startNext();
      },
    };
    return wire;
  }

  #fail(): void {
    this.stop();
    this.#listener.failed(this.#ending);
  }
}

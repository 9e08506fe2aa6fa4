/** Keeps the body of a webhook's batch within what its definition allows, and what its receiver takes. */
import type { Definitions } from '../../definitions/definitions.ts';
import { jsonOfEvent } from './event-json.ts';
import type { ShownEvent } from './shown-events.ts';

/** Each event counts with a comma, which the last event lacks. */
const frameBytes = '{"events":[]}'.length - 1;

export class BatchSize {
  readonly #definitions: Definitions;
  readonly #definedBytes: number;
  #mostBytes: number;

  constructor(definitions: Definitions, definedBytes = Number.POSITIVE_INFINITY) {
    this.#definitions = definitions;
    this.#definedBytes = definedBytes;
    this.#mostBytes = definedBytes;
  }

  get mostBytes(): number {
    return this.#mostBytes;
  }

  /** The first event, and the next events that fit beside it. The sink's filter can only make them smaller. */
  fitting(events: readonly ShownEvent[]): readonly ShownEvent[] {
    if (this.#mostBytes === Number.POSITIVE_INFINITY) return events;
    let bytes = frameBytes;
    for (const [index, event] of events.entries()) {
      bytes += this.#bytesOf(event);
      if (bytes > this.#mostBytes) return events.slice(0, Math.max(1, index));
    }
    return events;
  }

  /** @param refused a batch that was too large for the receiver */
  halve(refused: readonly ShownEvent[]): void {
    this.#mostBytes = frameBytes + refused.reduce((bytes, event) => bytes + this.#bytesOf(event), 0) / 2;
  }

  /** Forgets the refusals, as the receiver may have been given a higher limit. */
  reset(): void {
    this.#mostBytes = this.#definedBytes;
  }

  #bytesOf(event: ShownEvent): number {
    return Buffer.byteLength(JSON.stringify(jsonOfEvent(event, this.#definitions))) + 1;
  }
}

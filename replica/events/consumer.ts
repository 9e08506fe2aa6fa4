/**
 * The place that the delivery of a sink's events has reached. It runs ahead of the stored cursor, which saves a
 * transaction for each event, and returns there after a replay or a load.
 */
import type { EventConsumer, EventLimit, SinkEvent } from '../events.ts';
import { sendCommands, type Writer } from './commands.ts';
import { type Place, placeOf } from './place.ts';
import { eventsAfter } from './reading.ts';
import type { SinkState } from './sink-state.ts';
import type { StoredEvents } from './stored-events.ts';

/** Lasts until a replay, or until the replica has another prefix. */
interface Run {
  readonly stored: StoredEvents;
  readonly peeked: WeakSet<SinkEvent>;
  sink: SinkState;
  place: Place;
}

export class Consumer implements EventConsumer {
  readonly #name: string;
  readonly #replica: Writer;
  readonly #state: { readonly prefix: { readonly events: StoredEvents } };
  #run: Run | undefined;

  constructor(name: string, replica: Writer, state: { readonly prefix: { readonly events: StoredEvents } }) {
    this.#name = name;
    this.#replica = replica;
    this.#state = state;
  }

  peek(limit: EventLimit): readonly SinkEvent[] {
    const run = this.#present();
    if (run === undefined) return [];
    const events = eventsAfter(run.stored, run.sink, run.place, limit);
    for (const event of events) run.peeked.add(event);
    return events;
  }

  pass(event: SinkEvent): void {
    const run = this.#present();
    if (run?.peeked.has(event)) run.place = later(run.place, placeOf(event.cursor));
  }

  async save(): Promise<void> {
    const run = this.#present();
    if (run === undefined || run.place.count === run.sink.cursor.count) return;
    await sendCommands(this.#replica, [
      { sink: this.#name, kind: 'acknowledge', to: run.place, epoch: run.sink.epoch },
    ]);
  }

  /** Undefined while the site has no such sink. */
  #present(): Run | undefined {
    const stored = this.#state.prefix.events;
    const sink = stored.sinks.get(this.#name);
    if (sink === undefined) return undefined;
    const run = this.#run;
    if (run?.stored === stored && run.sink.epoch === sink.epoch)
      [run.sink, run.place] = [sink, later(run.place, sink.cursor)];
    else this.#run = { stored, sink, place: sink.cursor, peeked: new WeakSet() };
    return this.#run;
  }
}

const later = (one: Place, other: Place): Place => (other.count > one.count ? other : one);

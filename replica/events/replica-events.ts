/** The `Events` of a running replica: reads them from its prefix, and changes sinks by transactions. */
import { HistoryUnavailableError } from '../../common/errors.ts';
import type { DocumentName } from '../crdt/delta.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { EventConsumer, EventCursor, EventLimit, Events, SinkSelection } from '../events.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { historySink } from '../versions.ts';
import { additionOf, sendCommands } from './commands.ts';
import { Consumer } from './consumer.ts';
import { cursorOf, type Place, placeOf } from './place.ts';
import { eventsAfter, placeAt, statusOf } from './reading.ts';
import { Registrar, type RegistrarOptions } from './registrar.ts';
import { type SinkState, selects } from './sink-state.ts';
import type { StoredEvents } from './stored-events.ts';

interface Watch {
  readonly name: string;
  readonly changed: () => void;
  /** The sink as it was at the last call. */
  seen: SinkState | undefined;
}

export class ReplicaEvents implements Events {
  readonly #options: RegistrarOptions;
  readonly #registrar: Registrar;
  readonly #watches = new Set<Watch>();
  #willTell = false;

  constructor(options: RegistrarOptions) {
    this.#options = options;
    this.#registrar = new Registrar(options);
  }

  get #stored(): StoredEvents {
    return this.#options.state.prefix.events;
  }

  /** Whether the site has a sink, or this replica is registering one. Only then does a delta need its subject. */
  get areStored(): boolean {
    return this.#stored.sinks.size > 0 || this.#registrar.hasSinks;
  }

  declare(selections: readonly SinkSelection[]): Promise<void> {
    return this.#registrar.declare(selections);
  }

  sinks(): readonly string[] {
    return [...this.#stored.sinks.keys()].filter((name) => name !== historySink);
  }

  status(name: string) {
    const sink = this.#stored.sinks.get(name);
    return sink && statusOf(this.#stored, sink);
  }

  read(name: string, after: EventCursor, limit: EventLimit) {
    const place = placeOf(after);
    const sink = this.#reached(name, place);
    return sink && eventsAfter(this.#stored, sink, place, limit);
  }

  cursorAt(name: string, milliseconds: number): EventCursor | undefined {
    const sink = this.#stored.sinks.get(name);
    return sink && cursorOf(placeAt(this.#stored, sink, milliseconds));
  }

  document(name: DocumentName): StoredDocument | undefined {
    return this.#stored.document(name);
  }

  selectedSince(name: string, collection: string): Stamp | 'always' | 'never' {
    const sink = this.#stored.sinks.get(name);
    if (sink === undefined || !selects(sink, collection)) return 'never';
    return this.document(additionOf(name, collection))?.state.lastStamp ?? 'always';
  }

  consumer(name: string): EventConsumer {
    return new Consumer(name, this.#options.replica, this.#options.state);
  }

  async replay(name: string, from: EventCursor): Promise<void> {
    const to = placeOf(from);
    const sink = this.#reached(name, to);
    if (sink === undefined || to.count < sink.oldest.count)
      throw new HistoryUnavailableError(`this replica does not have the events of ${name} after ${from}`);
    await sendCommands(this.#options.replica, [{ sink: name, kind: 'replay', to }]);
  }

  watch(name: string, changed: () => void): Disposable {
    const watch = { name, changed, seen: this.#stored.sinks.get(name) };
    this.#watches.add(watch);
    return { [Symbol.dispose]: () => this.#watches.delete(watch) };
  }

  /** The state of the replica has changed. */
  changed(): void {
    if (this.#willTell || this.#watches.size === 0) return;
    this.#willTell = true;
    void Promise.resolve().then(() => this.#tell());
  }

  #tell(): void {
    this.#willTell = false;
    for (const watch of this.#watches) {
      const sink = this.#stored.sinks.get(watch.name);
      if (sink === watch.seen) continue;
      watch.seen = sink;
      watch.changed();
    }
  }

  /** The sink, if it has got as far as a place. @throws {HistoryUnavailableError} */
  #reached(name: string, place: Place): SinkState | undefined {
    const sink = this.#stored.sinks.get(name);
    if (sink === undefined || place.count > sink.newest.count) return undefined;
    if (this.#stored.has(sink, place)) return sink;
    throw new HistoryUnavailableError(`the cursor is not one of ${name}, or is of a log that was lost`);
  }
}

/**
 * The other end of a sink. It knows what each log took, without the product's stored events, and judges each delivery
 * by that. It knows a transaction by the document that each one writes of its own: its _marker_.
 */
import { encodeDocument } from '../../replica/codec/document-codec.ts';
import { millisecondsOf } from '../../replica/crdt/clock.ts';
import type { Delta } from '../../replica/crdt/delta.ts';
import { documentExists } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import { commandsIn } from '../../replica/events/commands.ts';
import type { SinkEvent } from '../../replica/events.ts';
import type { Missing, PreparedTransaction } from '../../replica/state/prefix/prefix.ts';
import { eventOf } from './ledger.ts';
import { eventCollection, type Oracle } from './oracle.ts';
import type { World } from './world.ts';

/** A transaction as one history has it. */
interface Version {
  readonly text: string;
  /** The markers before it. */
  readonly earlier: readonly string[];
}

type Change = readonly [collection: string, id: string, before?: DocumentState, after?: DocumentState];

const spelled = (state?: DocumentState) =>
  documentExists(state) ? Buffer.from(encodeDocument(state)).toString('base64') : '';

const textOf = (time: number, changes: readonly Change[]): string =>
  JSON.stringify([time, changes.map(([collection, id, ...states]) => [collection, id, ...states.map(spelled)])]);

export class Receiver {
  readonly #world: World;
  readonly #collections: readonly string[];
  readonly #versions = new Map<string, Version[]>();
  readonly #idsByMarker = new Map<string, string>();
  readonly #declarations = new Set<Delta>();
  /** Markers that a log took without the registration, which was lost. */
  readonly #unregistered = new Set<string>();
  #hasSkipped = false;
  repeated = 0;

  constructor(world: World, collections: readonly string[]) {
    this.#world = world;
    this.#collections = collections;
    const { ledger } = world;
    const logged = ledger.logged.bind(ledger);
    ledger.logged = (transaction, isRepeated, missing) => {
      logged(transaction, isRepeated, missing);
      this.#logged(transaction, missing);
    };
  }

  get received(): number {
    return this.#idsByMarker.size;
  }

  /** A marker of these that is still to be delivered. */
  owed(markers: Iterable<string>): string | undefined {
    return [...markers].find((marker) => !this.#idsByMarker.has(marker) && !this.#unregistered.has(marker));
  }

  /** @returns what is wrong with it */
  receive(event: SinkEvent): string | undefined {
    if (event.kind === 'gap') return 'a gap, far below the limit';
    const marker = event.changes.find(({ collection }) => collection === eventCollection)?.id ?? '';
    const changes = event.changes.map((one): Change => [one.collection, one.id, one.before?.state, one.after?.state]);
    const text = textOf(event.time, changes);
    const versions = this.#versions.get(marker)?.filter((version) => version.text === text) ?? [];
    if (versions.length === 0) return `${marker} has values that no log had`;
    const known = this.#idsByMarker.get(marker);
    if (known !== undefined) {
      this.repeated += 1;
      return known === event.id ? undefined : `${marker} comes again under another id`;
    }
    if ([...this.#idsByMarker.values()].includes(event.id)) return `${marker} has the id of another`;
    const skipped = versions.map(({ earlier }) => this.owed(earlier));
    this.#idsByMarker.set(marker, event.id);
    return skipped.includes(undefined) ? undefined : `${marker} comes before ${skipped[0]}`;
  }

  #logged({ delta, position, after, isVoid }: PreparedTransaction, missing: Missing): void {
    this.#hasSkipped ||= missing.length > 0;
    for (const one of this.#declarations)
      if (missing.some(([origin, upTo]) => one.origin === origin && one.number <= upTo)) this.#declarations.delete(one);
    if (commandsIn(delta).some(({ kind }) => kind === 'declare')) this.#declarations.add(delta);
    const marker = eventOf(delta);
    if (marker === undefined || isVoid) return;
    const changes = after
      .filter(({ collection }) => this.#collections.includes(collection))
      .filter(({ before, state }) => documentExists(before) || documentExists(state))
      .map(({ collection, id, before, state }): Change => [collection, id, before, state]);
    const text = textOf(millisecondsOf(delta.time), changes);
    for (const { oracle } of this.#world.servers) {
      if (oracle.at(position)?.origin !== delta.origin || oracle.at(position)?.number !== delta.number) continue;
      if (!this.#isRegistered(oracle)) this.#unregistered.add(marker);
      const earlier = [...oracle.events].filter((other) => other !== marker);
      this.#versions.set(marker, [...(this.#versions.get(marker) ?? []), { text, earlier }]);
    }
  }

  /** A log may go on without a registration (P41), or be lost with it. */
  #isRegistered(oracle: Oracle): boolean {
    if (!this.#hasSkipped && !this.#world.wasRolledBack) return true;
    return [...this.#declarations].some(({ origin, number }) => oracle.numberOf(origin) >= number);
  }
}

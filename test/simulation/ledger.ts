/**
 * The requests of clients, the answers, and the fate of each write. Each transaction also writes a document of its own,
 * its *event*: a reader that sees the event must see the rest of the transaction, and the other way round.
 */

import { decodeDelta } from '../../replica/codec/delta-codec.ts';
import type { Delta } from '../../replica/crdt/delta.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import type { Origin } from '../../replica/crdt/version.ts';
import { deltasOf } from '../../replica/log/entry.ts';
import type { JournaledTransaction } from '../../replica/log/journal.ts';
import { decodeRun } from '../../replica/log/run.ts';
import { decodeToken } from '../../replica/names/causality-token.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Missing, PreparedTransaction } from '../../replica/state/prefix/prefix.ts';
import type { DiskContents } from './disk.ts';
import { eventCollection, type Oracle } from './oracle.ts';
import type { KeptContents } from './tables.ts';

/**
 * `open`: commit was not called, so nobody may ever see the write. `committing`: no answer yet. `refused`: the answer
 * was that nothing was written. `unknown`: the answer left the outcome open, or the process died before it answered.
 */
export type Outcome = 'open' | 'committing' | 'answered' | 'refused' | 'unknown';

export interface Operation {
  readonly id: string;
  readonly replica: string;
  /** M26. Whether the client sends it again under one key: several transactions may have its event, and one counts. */
  readonly isKeyed: boolean;
  outcome: Outcome;
  /** The serial number that it raises. */
  serial: string | undefined;
}

/** The facts that an event states about its transaction. */
export interface EventFacts {
  readonly id: string;
  readonly counter: string | undefined;
  readonly by: number;
  /** The origin whose serial number it raised. */
  readonly serial: string | undefined;
  /** Some of the events that the transaction saw. */
  readonly causes: readonly string[];
  /** The pair that the transaction wrote. `over` has the stamps that it saw there and overwrote. */
  readonly pair: string | undefined;
  readonly over: readonly string[];
}

/** A token that a client received, and the events that a replica must show for it. */
export interface GivenToken {
  readonly token: string;
  readonly events: readonly string[];
}

export class Ledger {
  readonly operations = new Map<string, Operation>();
  readonly tokens: GivenToken[] = [];
  /** Events ever shown by any replica. */
  readonly shown = new Set<string>();
  /** The oracles of all Redis servers. */
  readonly #oracles: () => readonly Oracle[];
  readonly #violation: (problem: string) => void;
  /** Events that were ever in a log. */
  readonly #everLogged = new Set<string>();
  /** Events that no log and no machine has any more. A request that is still on its way may bring them back. */
  readonly #lostEvents = new Set<string>();
  readonly #lostNumbers = new Map<Origin, number[]>();
  /** Events by origin and sequence number, for transactions that were in a log or on a disk. */
  readonly #byName = new Map<Origin, Map<number, string>>();
  /** Events that were answered but are in no log yet: a disk must have them. */
  readonly #journaled = new Set<string>();

  constructor(oracles: () => readonly Oracle[], violation: (problem: string) => void) {
    this.#oracles = oracles;
    this.#violation = violation;
  }

  begin(replica: string, isKeyed = false): Operation {
    const operation: Operation = {
      id: `e${String(this.operations.size + 1).padStart(4, '0')}`,
      replica,
      isKeyed,
      outcome: 'open',
      serial: undefined,
    };
    this.operations.set(operation.id, operation);
    return operation;
  }

  settle(operation: Operation, outcome: Outcome): void {
    operation.outcome = outcome;
    const { id } = operation;
    if (outcome === 'answered' && !this.#everLogged.has(id) && !this.#lostEvents.has(id)) this.#journaled.add(id);
    if (outcome === 'refused') this.#checkAbsent(operation);
  }

  isLogged(event: string): boolean {
    return this.#oracles().some((oracle) => oracle.has(event));
  }

  wasEverLogged(event: string): boolean {
    return this.#everLogged.has(event);
  }

  /**
   * Records that a log took a transaction.
   * @param isRepeated whether the log had its event already
   * @param missing by origin: up to which number the log went on without transactions that this one saw
   */
  logged({ delta, isVoid }: PreparedTransaction, isRepeated: boolean, missing: Missing): void {
    const event = eventOf(delta);
    if (event !== undefined) this.#name(delta, event);
    for (const [origin, upTo] of missing)
      for (const [number, named] of this.#byName.get(origin) ?? [])
        if (number <= upTo && !this.isLogged(named)) this.cameTooLate(named);
    if (event === undefined) return;
    if (isRepeated && !isVoid) this.#violation(`${event} counts twice, now as ${delta.origin} ${delta.number}`);
    if (isVoid && !isRepeated)
      this.#violation(`${event} is void as ${delta.origin} ${delta.number}, and nothing counts`);
    this.#everLogged.add(event);
    this.#journaled.delete(event);
    const operation = this.operations.get(event);
    if (operation?.outcome === 'refused' || operation?.outcome === 'open') this.#checkAbsent(operation);
  }

  /** Marks events as lost after a machine, disk or log is gone. @param isHeld whether any machine still has an event */
  reassess(isHeld: (event: string) => boolean): void {
    for (const event of new Set([...this.operations.keys(), ...this.shown]))
      if (!this.isLogged(event) && !isHeld(event)) {
        this.#lostEvents.add(event);
        this.#journaled.delete(event);
      }
  }

  /** The log went on without this event. */
  cameTooLate(event: string): void {
    this.#lostEvents.add(event);
    this.#journaled.delete(event);
  }

  isLost(event: string): boolean {
    return this.#lostEvents.has(event);
  }

  /** The serial numbers that a lost event had raised. Later events may have gone on from its number. */
  get disturbedSerials(): ReadonlySet<string> {
    return new Set([...this.#lostEvents].flatMap((event) => this.operations.get(event)?.serial ?? []));
  }

  seen(event: string): void {
    this.shown.add(event);
    const operation = this.operations.get(event);
    if (!operation || operation.outcome === 'open' || operation.outcome === 'refused')
      this.#violation(`${event} is shown, and was ${operation?.outcome ?? 'never made'}`);
  }

  /** Records the loss of a disk with these transactions. @returns the events that were lost with it */
  lose(transactions: readonly JournaledTransaction[]): readonly string[] {
    const lost: string[] = [];
    for (const transaction of transactions) {
      const { origin, number } = transaction;
      if (this.#numberOf(origin) >= number) continue;
      this.#lostNumbers.set(origin, [...(this.#lostNumbers.get(origin) ?? []), number]);
      const event = eventOfTransaction(transaction);
      // Another transaction with its key may be in the log.
      if (event !== undefined && !this.isLogged(event)) lost.push(event);
    }
    for (const event of lost) {
      this.#lostEvents.add(event);
      this.#journaled.delete(event);
    }
    return lost;
  }

  /** Checks that each answered event is in a log or on a disk. @param disks the flushed transactions of each disk */
  checkDisks(disks: readonly (readonly JournaledTransaction[])[]): void {
    if (this.#journaled.size === 0) return;
    const held = new Set<string>();
    for (const transaction of disks.flat()) {
      const event = eventOfTransaction(transaction);
      if (event === undefined) continue;
      held.add(event);
      this.#name(transaction, event);
    }
    for (const event of this.#journaled)
      if (!held.has(event)) this.#violation(`${event} was answered, and is neither in the log nor on a disk`);
  }

  /** Whether an event must exist at the end: it was answered or shown, and was not lost with a disk. */
  isOwed(event: string): boolean {
    if (this.isLogged(event)) return true;
    if (this.#lostEvents.has(event)) return false;
    return this.operations.get(event)?.outcome === 'answered' || this.shown.has(event);
  }

  /**
   * Whether a replica can still reach a token: no journaled transaction that the token names was lost with a
   * disk, or with a log.
   */
  isReachable({ token, events }: GivenToken): boolean {
    const { journaled } = decodeToken(token, 'token');
    if (journaled.size > 0 && events.some((event) => this.#lostEvents.has(event))) return false;
    return [...journaled].every(
      ([origin, number]) =>
        this.#numberOf(origin) >= number || !(this.#lostUpTo(origin, number) || this.#lostWithLog(origin, number)),
    );
  }

  count(outcome: Outcome): number {
    return [...this.operations.values()].filter((operation) => operation.outcome === outcome).length;
  }

  #name({ origin, number }: Pick<Delta, 'origin' | 'number'>, event: string): void {
    const events = this.#byName.get(origin) ?? new Map<number, string>();
    this.#byName.set(origin, events.set(number, event));
  }

  #numberOf(origin: Origin): number {
    return Math.max(0, ...this.#oracles().map((oracle) => oracle.numberOf(origin)));
  }

  /**
   * Its event is lost as well, unless another attempt of the write counts.
   * @param number above those of the origin in the log
   */
  #lostWithLog(origin: Origin, number: number): boolean {
    const event = this.#byName.get(origin)?.get(number);
    return event !== undefined && (this.isLost(event) || this.isLogged(event));
  }

  #lostUpTo(origin: Origin, number: number): boolean {
    const logged = this.#numberOf(origin);
    return (this.#lostNumbers.get(origin) ?? []).some((lost) => lost > logged && lost <= number);
  }

  #checkAbsent({ id, outcome }: Operation): void {
    if (this.#everLogged.has(id)) this.#violation(`${id} is in the log, and was ${outcome}`);
    if (this.shown.has(id)) this.#violation(`${id} was shown, and was ${outcome}`);
  }
}

const eventsByBytes = new WeakMap<Uint8Array, { readonly event: string | undefined }>();

export function eventOfTransaction({ bytes }: JournaledTransaction): string | undefined {
  let known = eventsByBytes.get(bytes);
  if (!known) {
    known = { event: eventOf(decodeDelta(bytes)) };
    eventsByBytes.set(bytes, known);
  }
  return known.event;
}

/** The events in the journal, in a complete checkpoint, and in the entries after that. */
export function eventsOn({ transactions, kept }: DiskContents): readonly (string | undefined)[] {
  const documents = kept.whole ? [...kept.documents.values()] : [];
  const events = documents.filter(({ collection, state }) => collection === eventCollection && state !== undefined);
  return [...transactions.map(eventOfTransaction), ...events.map(({ id }) => id), ...eventsAfterCheckpoint(kept)];
}

function eventsAfterCheckpoint({ whole, runs }: KeptContents): readonly (string | undefined)[] {
  if (!whole) return [];
  const entries = runs.filter(({ last }) => last > whole.head.position).flatMap(({ bytes }) => decodeRun(bytes));
  return entries.flatMap((entry) => deltasOf(entry).map(eventOf));
}

/** The event in a transaction. */
export function eventOf(delta: Delta): string | undefined {
  return delta.operations.find(({ collection }) => collection === eventCollection)?.id;
}

export function factsOf({ id, state }: StoredDocument): EventFacts {
  const { counter, by, serial, causes, pair, over } = documentValue(state);
  return {
    id,
    counter: typeof counter === 'string' ? counter : undefined,
    by: typeof by === 'number' ? by : 0,
    serial: typeof serial === 'string' ? serial : undefined,
    causes: Array.isArray(causes) ? causes.map(String) : [],
    pair: typeof pair === 'string' ? pair : undefined,
    over: Array.isArray(over) ? over.map(String) : [],
  };
}

/**
 * Watches one replica through live queries, views and feeds. It reports a violation if the replica shows half a
 * transaction, an effect before its cause, a counter that is not the sum of its increments, a position before an
 * earlier one, or a state that differs from the log's at the same position.
 */

import { conflictsOf, documentExists, documentValue } from '../../replica/crdt/document.ts';
import type { DocumentState } from '../../replica/crdt/document-node.ts';
import { decodeToken, type Token } from '../../replica/names/causality-token.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent, Replica } from '../../replica/replica.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import type { View } from '../../replica/view.ts';
import { FeedReader } from './feed-reader.ts';
import { type EventFacts, factsOf, type Ledger } from './ledger.ts';
import { LiveResult } from './live-result.ts';
import { eventCollection, type Oracle, sameState } from './oracle.ts';
import type { Random } from './random.ts';
import type { ReaderThatLeft } from './returning-reader.ts';

export const counterCollection = 'counters';
export const pairCollection = 'pairs';
export const serialCollection = 'serials';
export const evictedCollection = 'evicted';

export interface ObserverParts {
  readonly name: string;
  readonly replica: Replica;
  readonly ledger: Ledger;
  /** The oracle of the Redis that the machine uses now. */
  readonly oracle: () => Oracle;
  readonly isAlive: () => boolean;
  /** Whether the log was ever rolled back. A replica may then be at a position that the present log never had. */
  readonly wasRolledBack: () => boolean;
  /** The last position that was trimmed. */
  readonly trimmedUpTo: () => number;
  /** Whether the machine's clock has jumped. Views, and feeds that read from one, may then end early. */
  readonly clockJumped: () => boolean;
  /** Whether this document was evicted here since its last writer touched it. */
  readonly eviction: (document: StoredDocument) => 'sure' | 'perhaps' | 'none';
  readonly violation: (problem: string) => void;
}

const everythingIn = (collection: string): LiveQueryDefinition => ({
  collection,
  filter: undefined,
  order: [],
  first: undefined,
});

export class Observer {
  readonly #parts: ObserverParts;
  readonly #results: LiveResult[] = [];
  readonly #events = new Map<string, EventFacts>();
  readonly #sums = new Map<string, number>();
  readonly #serials = new Map<string, number>();
  readonly #feeds = new Set<FeedReader>();
  #new: EventFacts[] = [];
  #changed = false;
  /** By stamp, the number of shown events that wrote over it. */
  readonly #superseded = new Map<string, number>();
  #position = 0;
  /** The events of one transaction have the same token. */
  #lastToken: { readonly text: string; readonly token: Token } | undefined;
  /** The last position shown of each log. */
  readonly #furthest = new Map<string, { readonly position: number; readonly mark: string }>();

  constructor(parts: ObserverParts) {
    this.#parts = parts;
  }

  get shown(): ReadonlyMap<string, EventFacts> {
    return this.#events;
  }

  /** The shown documents of the collection in which clients evict. */
  get evicted(): readonly StoredDocument[] {
    return this.#documentsOf(evictedCollection);
  }

  get position(): number {
    return this.#position;
  }

  /** Called once the replica is ready. @param queries further live queries to watch */
  open(queries: readonly LiveQueryDefinition[]): void {
    const watched = [eventCollection, counterCollection, pairCollection, serialCollection, evictedCollection];
    for (const definition of [...watched.map(everythingIn), ...queries]) {
      const result = new LiveResult(definition);
      this.#results.push(result);
      const live = this.#parts.replica.live(definition, (event) => this.#receive(result, event));
      this.#receive(result, live.first());
    }
    this.readFeed(undefined);
  }

  /** @param after a token that this replica has reached; undefined: the feed begins now */
  readFeed(after: string | undefined): void {
    const { replica, violation, isAlive, wasRolledBack, clockJumped, trimmedUpTo } = this.#parts;
    const { oracle } = this.#parts;
    using view = replica.read();
    const feed = new FeedReader(decodeToken(after ?? view.token, 'after'), oracle, after !== undefined);
    this.#feeds.add(feed);
    replica.transactions(after, {
      next: (transaction) => {
        // The transaction may be of a history that is gone by now: two masters have logs with the same id.
        const { log, position, mark } = decodeToken(transaction.token, 'token');
        const isGone = oracle().log !== log || !oracle().markAt(position)?.startsWith(mark);
        if (!isAlive()) return;
        if (wasRolledBack() && isGone) {
          feed.takeWhileGone(position, mark);
          return;
        }
        const problem = feed.take(transaction);
        if (problem !== undefined) violation(problem);
      },
      ended: (error) => {
        this.#feeds.delete(feed);
        const code = 'code' in error ? error.code : undefined;
        const mayEnd =
          code === 'LOG_UNAVAILABLE' ||
          code === 'STORE_UNAVAILABLE' ||
          (code === 'HISTORY_UNAVAILABLE' && (clockJumped() || feed.position < trimmedUpTo()));
        if (isAlive() && !wasRolledBack() && !mayEnd) violation(`a feed ended: ${error.message}`);
      },
    });
  }

  /** Called when the replica can do nothing before the next event. */
  check(): void {
    if (!this.#changed) return;
    this.#changed = false;
    const events = this.#new;
    this.#new = [];
    for (const { id, causes } of events) {
      const missing = causes.find((cause) => !this.#events.has(cause) && !this.#parts.ledger.isLost(cause));
      if (missing !== undefined) this.#parts.violation(`${id} is shown without ${missing}, which it had seen`);
    }
    // M28. Counters are exact even if events were lost.
    this.#checkNumbers(counterCollection, 'n', this.#sums);
    this.#checkNumbers(serialCollection, 'value', this.#serials, this.#parts.ledger.disturbedSerials);
    this.#checkPairs();
  }

  /** A reader of one of the live queries leaves. @returns what it read; undefined before a live query is open */
  leave(random: Random): ReaderThatLeft | undefined {
    if (this.#results.length === 0) return undefined;
    const { definition, documents, token } = random.pick(this.#results);
    return { definition, documents, token };
  }

  /** Reads all documents, and compares them with the log and the live queries. */
  look(): void {
    const { replica, violation, name } = this.#parts;
    using view = replica.read();
    for (const result of this.#results) {
      const problem = result.compare(view);
      if (problem !== undefined) violation(`a live query of ${result.definition.collection} holds ${problem}`);
    }
    this.#compareWithLog(view);
    const { waiting, unsent, documentCount } = replica.status;
    let counted = 0;
    for (const collection of view.collections()) if (!isSystemCollection(collection)) counted += view.count(collection);
    if (counted !== documentCount) violation(`${name} counts ${documentCount} documents, and shows ${counted}`);
    if (waiting > 1_000 || unsent > 1_000) violation(`${waiting} entries wait, and ${unsent} transactions`);
  }

  /** Checks, once the site is at rest, that no feed has a gap. */
  checkFeeds(): void {
    for (const feed of this.#feeds) {
      const missing = feed.missing(this.#position);
      if (missing !== undefined) this.#parts.violation(`a feed at ${feed.position} was never told ${missing}`);
    }
  }

  #receive(result: LiveResult, { change, token }: LiveEvent): void {
    const { violation, isAlive, ledger } = this.#parts;
    if (!isAlive()) return;
    const { collection } = result.definition;
    const problem = result.take(change);
    result.token = token;
    if (problem !== undefined) violation(`a live query of ${collection} was told ${problem}`);
    this.#changed = true;
    this.#advance(token);
    if (collection !== eventCollection || result.definition.filter || result.definition.first !== undefined) return;
    // M26. The event of a journaled transaction is replaced by that of another with its key, which counts.
    const isReplaced = ({ id }: StoredDocument) => ledger.operations.get(id)?.isKeyed === true;
    const updated = change.updated.map(({ document }) => document);
    for (const { id } of [...change.removed, ...updated.filter((document) => !isReplaced(document))]) {
      if (!ledger.isLost(id)) violation(`${id} was shown, and is another or gone`);
      this.#forget(id);
    }
    for (const document of updated.filter(isReplaced)) {
      this.#forget(document.id);
      this.#take(factsOf(document));
    }
    for (const { document } of change.inserted) this.#take(factsOf(document));
  }

  /** Removes an event that came too late for the log. */
  #forget(id: string): void {
    const facts = this.#events.get(id);
    if (!this.#events.delete(id) || !facts) return;
    // If an event was lost, what it wrote over counts again.
    this.#countSuperseded(facts, -1);
    const { counter, by, serial } = facts;
    if (counter !== undefined) this.#sums.set(counter, (this.#sums.get(counter) ?? 0) - by);
    if (serial !== undefined) this.#serials.set(serial, (this.#serials.get(serial) ?? 0) - 1);
  }

  #take(facts: EventFacts): void {
    this.#parts.ledger.seen(facts.id);
    this.#events.set(facts.id, facts);
    this.#new.push(facts);
    this.#countSuperseded(facts, 1);
    const { counter, by, serial } = facts;
    if (counter !== undefined) this.#sums.set(counter, (this.#sums.get(counter) ?? 0) + by);
    if (serial !== undefined) this.#serials.set(serial, (this.#serials.get(serial) ?? 0) + 1);
  }

  #countSuperseded({ over }: EventFacts, change: 1 | -1): void {
    for (const stamp of over) this.#superseded.set(stamp, (this.#superseded.get(stamp) ?? 0) + change);
  }

  #advance(text: string): void {
    if (this.#lastToken?.text !== text) this.#lastToken = { text, token: decodeToken(text, 'token') };
    const { log, position, mark } = this.#lastToken.token;
    const furthest = this.#furthest.get(log);
    const oracle = this.#parts.oracle();
    // After the log was rolled back, two histories may have the same position.
    const isSame = furthest && oracle.log === log && oracle.markAt(furthest.position)?.startsWith(furthest.mark);
    if (furthest && isSame && position < furthest.position)
      this.#parts.violation(`went back from ${furthest.position} to ${position} of ${log}`);
    this.#furthest.set(log, { position, mark });
    this.#position = position;
  }

  #documentsOf(collection: string): readonly StoredDocument[] {
    return this.#results.find(({ definition }) => definition.collection === collection)?.documents ?? [];
  }

  #checkNumbers(
    collection: string,
    field: string,
    sums: ReadonlyMap<string, number>,
    exempt?: ReadonlySet<string>,
  ): void {
    const shown = new Map(
      this.#documentsOf(collection).map(({ id, state }) => [id, documentValue(state)[field] ?? 0] as const),
    );
    for (const id of new Set([...shown.keys(), ...sums.keys()])) {
      if (shown.get(id) !== sums.get(id) && !exempt?.has(id))
        this.#parts.violation(`${collection} ${id} shows ${shown.get(id)}, and its events are ${sums.get(id)}`);
    }
  }

  #checkPairs(): void {
    const pairs = this.#documentsOf(pairCollection);
    for (const { id, state } of pairs) {
      const again = stampsOf(state).find((stamp) => (this.#superseded.get(stamp) ?? 0) > 0);
      if (again !== undefined) this.#parts.violation(`${id} has the stamp ${again}, which a shown event wrote over`);
    }
    const stamps = new Map(pairs.map(({ id, state }) => [id, documentValue(state).stamp] as const));
    for (const [id, stamp] of stamps) {
      const other = `${id.startsWith('x') ? 'y' : 'x'}${id.slice(1)}`;
      if (stamps.get(other) !== stamp)
        this.#parts.violation(`${id} has the stamp ${stamp}, and ${other} has ${stamps.get(other)}`);
      if (typeof stamp !== 'string' || !(this.#events.has(stamp) || this.#parts.ledger.isLost(stamp)))
        this.#parts.violation(`${id} has the stamp ${stamp}, whose event is not shown`);
    }
  }

  /** Checks the state at the view's position. With journaled writes over that state, the two cannot be compared. */
  #compareWithLog(view: View): void {
    const { violation, wasRolledBack } = this.#parts;
    const oracle = this.#parts.oracle();
    const { log, position, mark, journaled } = decodeToken(view.token, 'token');
    this.#advance(view.token);
    const isOfLog = log === oracle.log && oracle.markAt(position)?.slice(0, mark.length) === mark;
    if (!isOfLog) {
      if (!wasRolledBack() && (position > 0 || oracle.log !== undefined))
        violation(`stands at ${position} with the mark ${mark}, where the log has ${oracle.markAt(position)}`);
      return;
    }
    if (journaled.size > 0) return;
    let expected = 0;
    for (const [collection, id, state] of oracle.statesAt(position)) {
      const there = documentExists(state) ? { collection, id, state } : undefined;
      const shown = view.get(collection, id);
      const eviction = there && collection === evictedCollection ? this.#parts.eviction(there) : 'none';
      if (shown) expected += 1;
      const isHidden = eviction === 'sure' || (eviction === 'perhaps' && !shown);
      if (!sameState(isHidden ? undefined : there?.state, shown?.state))
        violation(
          `at ${position}, ${collection} ${id} is ${describe(shown)}, and in the log ${describe(there)}, eviction: ${eviction}`,
        );
    }
    let counted = 0;
    for (const collection of view.collections()) for (const _ of view.all(collection)) counted += 1;
    if (counted !== expected) violation(`at ${position}, ${counted} documents are shown, and the log has ${expected}`);
  }
}

/** The stamps in a pair: the shown one and its siblings. */
export function stampsOf(state: DocumentState): readonly string[] {
  const [conflict] = conflictsOf(state);
  const values = conflict
    ? [conflict.shown, ...conflict.retained].map(({ value }) => value)
    : [documentValue(state).stamp];
  return values.map(String);
}

const describe = (document: StoredDocument | undefined): string =>
  document
    ? `${JSON.stringify(documentValue(document.state))} by ${JSON.stringify(document.state.lastWriter)}`
    : 'nothing';

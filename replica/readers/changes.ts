/**
 * The changes of a collection since a token, document by document, for clients that keep a copy.
 * L51. Pages follow the order of the last touch (L50), and the token of a page names the place where the page ends. A
 *      document that is touched later moves behind that place, so a later page has it again. A client may ask for pages
 *      at any time, of any replica.
 * L52. The last page adds journaled writes, and evictions since the token: the order of the log has neither.
 * L53. If the replica does not know what the client saw, or which documents were removed since, it sends the whole
 *      collection.
 */

import { invariant } from '../../common/invariant.ts';
import { limits } from '../../common/limits.ts';
import type { ChangesPage, ChangesRequest } from '../changes-page.ts';
import type { Head, Position } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import type { Steps } from '../environment/turns.ts';
import { newSecret } from '../log/ids.ts';
import { type StoredDocument, storedDocument } from '../query/stored-document.ts';
import { noNumbers } from '../state/journaled-numbers.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import { type CopyProgress, decodeToken, type Token } from '../token.ts';
import { ReaderChanges, type Versions, type VisibleChange } from './reader-changes.ts';
import type { Standing } from './standing.ts';

/** The place at which a client continues, and the progress that its token records. */
interface From extends Omit<CopyProgress, 'place' | 'process' | 'since'> {
  /** The client had everything up to this position; undefined if it began with nothing. */
  readonly since: Position | undefined;
  /** An undefined id stands for the end of that position. */
  readonly place: { readonly position: Position; readonly id: string | undefined };
}

/** Documents that a page looks at in one step: a millisecond, if they are at rest. */
const lookedAtOnce = 128;

interface WatchedPrefix {
  readonly prefix: Prefix;
  /** This process has seen every removal after this position. */
  readonly begun: Position;
}

const watchedFromNow = (prefix: Prefix): WatchedPrefix => ({ prefix, begun: prefix.head.position });

export class Changes {
  readonly #state: ReplicaState;
  readonly #standing: Standing;
  readonly #random: Random;
  /** A random name of this process, made with the first request for changes. */
  #name: string | undefined;
  #watched: WatchedPrefix;

  constructor(state: ReplicaState, standing: Standing, random: Random) {
    this.#state = state;
    this.#standing = standing;
    this.#random = random;
    this.#watched = watchedFromNow(state.prefix);
  }

  get #process(): string {
    this.#name ??= newSecret(this.#random);
    return this.#name;
  }

  /** Makes the order of a collection, in steps if it is large. */
  *prepare(collection: string): Steps<void> {
    const state = this.#state;
    // Another prefix may take the place of this one between two steps.
    while (!state.prefix.documents.indexes.touches.buildSome(collection, state.prefix)) yield;
    if (this.#watched.prefix !== state.prefix) this.#watched = watchedFromNow(state.prefix);
  }

  /** @throws {BadUserInputError} `after` is not a causality token */
  *read(request: ChangesRequest): Steps<ChangesPage> {
    const { collection, first, after } = request;
    yield* this.prepare(collection);
    const { head } = this.#state;
    const token = after === undefined ? undefined : decodeToken(after, 'after');
    const known = token && this.#knowsCopy(request, token) ? this.#from(token) : undefined;
    const resumed = known && this.#changesSince(request, known);
    const from = resumed ? known : this.#beginning();
    const changes = resumed ?? this.#changesSince(request, from);
    invariant(changes !== undefined, 'recent history knows what changed since now');
    const page = new PageOfChanges(changes);
    const more = yield* this.#fill(page, from, collection, first);
    // A write between two steps may have ended an eviction.
    if (resumed && token && !this.#knowsCopy(request, token)) return yield* this.read({ ...request, after: undefined });
    const journaled = resumed && token && isRestricted(request) ? token.journaled : noNumbers;
    if (more === undefined) this.#addUnlogged(page, collection, from.evictions, journaled);
    return {
      initial: from !== known,
      documents: page.documents,
      removed: page.removed,
      token: this.#tokenOf(isRestricted(request) ? from : { ...from, since: undefined }, more, head),
      hasMore: more !== undefined,
    };
  }

  /**
   * @returns the place at which the next page begins; undefined after the last page. L57. It names only documents that
   * the reader got.
   */
  *#fill(page: PageOfChanges, from: From, collection: string, first: number): Steps<CopyProgress['place']> {
    const state = this.#state;
    const { prefix, token, head } = state;
    const { touches } = prefix.documents.indexes;
    const later = { position: head.position + 1, id: '' };
    let sent = { position: from.place.position, id: from.place.id ?? '' };
    let last = from.place;
    for (let lookedAt = 0; ; lookedAt += lookedAtOnce) {
      const places = touches.after(collection, last, lookedAtOnce);
      for (const place of places) {
        // L69. The reader's rights and the former states are those of the moment at which the page began.
        if (place.position > head.position) return later;
        if (lookedAt >= limits.changesLookedAt && place.position > last.position) return { ...place, id: '' };
        const logged = state.logged(collection, place.id);
        const change = page.changeOf(place.id, [logged], logged, place.position > from.begun);
        if (change !== undefined && page.size >= first) return sent;
        if (change !== undefined) {
          page.add(place.id, change);
          sent = place;
        }
        last = place;
      }
      if (places.length < lookedAtOnce) return state.token === token ? undefined : later;
      yield;
      if (state.prefix !== prefix || !touches.buildSome(collection, prefix)) return sent;
    }
  }

  /** The changes since then for this reader; undefined if recent history no longer knows what the reader could see. */
  #changesSince(request: ChangesRequest, { since, begun }: From): ReaderChanges | undefined {
    if (!isRestricted(request)) return new ReaderChanges(request, undefined, false);
    const formers = this.#state.prefix.recent.since(request.collection, since ?? begun);
    return formers && new ReaderChanges(request, formers, since !== undefined);
  }

  /** The client has no copy yet. */
  #beginning(): From {
    const { head, removed } = this.#state.prefix;
    const place = { position: 0, id: '' };
    return {
      place,
      since: undefined,
      begun: head.position,
      time: removed.newest,
      evictions: this.#state.evictions.version,
    };
  }

  #tokenOf(from: Omit<CopyProgress, 'place' | 'process'>, place: CopyProgress['place'], head: Head): string {
    const process = this.#process;
    if (place !== undefined) return this.#state.tokenOf({ ...from, place, process }, head);
    const { removed } = this.#state.prefix;
    const evictions = this.#state.evictions.version;
    return this.#state.tokenOf({ place, begun: 0, time: removed.newest, evictions, process });
  }

  /**
   * L52. Adds journaled writes and evictions, which the order of the log lacks.
   * @param seen what the client has of the journal
   */
  #addUnlogged(page: PageOfChanges, collection: string, evictions: number, seen: Token['journaled']): void {
    const state = this.#state;
    for (const id of [...state.journaledIds(collection), ...state.evictions.addedSince(collection, evictions)]) {
      const versions = [storedDocument(collection, id, state.prefix.state(collection, id))];
      if (seen.size > 0) versions.push(state.journaledUpTo(seen, collection, id));
      if (state.evictions.has(collection, id)) versions.push(undefined);
      page.replace(id, versions, state.durable.get(collection, id));
    }
  }

  /**
   * L57. Whether the replica can tell what a restricted reader has. Recent history has only the states of the log: it
   * knows neither how journaled writes looked before they reached the log, nor that a document was evicted.
   */
  #knowsCopy(request: ChangesRequest, { journaled, position, evicted, progress }: Token): boolean {
    if (!isRestricted(request)) return true;
    const { head, evictions } = this.#state;
    if (journaled.size > 0 && position < head.position) return false;
    if (!evicted || progress === undefined) return true;
    const beganWithNothing = progress.place !== undefined && progress.since === undefined;
    return beganWithNothing || !evictions.hasEndedSince(request.collection, progress.evictions);
  }

  /** L53. Undefined if it is not known what changed since the token. */
  #from(token: Token): From | undefined {
    const { progress, journaled, evicted } = token;
    const isOwn = progress?.process === this.#process;
    if (!this.#standing.isReached(token) || (evicted && !isOwn) || !this.#hasAll(journaled)) return undefined;
    const evictions = isOwn ? progress.evictions : 0;
    const allOfIt = { position: token.position, id: undefined };
    const { removed } = this.#state.prefix;
    if (progress === undefined) {
      // Only tokens of `changes` have a time. Any other must be newer than all removals that are unknown here.
      if (token.position < Math.max(this.#watched.begun, removed.forgottenUpTo)) return undefined;
      return { place: allOfIt, since: token.position, begun: 0, time: removed.newest, evictions };
    }
    if (!removed.reachBackTo(progress.time)) return undefined;
    const { place = allOfIt, begun, time } = progress;
    const since = progress.place === undefined ? token.position : progress.since;
    return { place, since, begun, time, evictions };
  }

  /**
   * Whether the log certainly skipped none of the journaled transactions that the client saw: after such a skip, the
   * client's copy is wrong.
   */
  #hasAll(journaled: Token['journaled']): boolean {
    const { skipped } = this.#state.prefix;
    if (journaled.size === 0) return true;
    return skipped.length < limits.skippedNumbers && !skipped.some(({ origin }) => journaled.has(origin));
  }
}

/** Whether the reader does not see everything. */
const isRestricted = ({ visible, hidden = [] }: ChangesRequest): boolean => visible !== undefined || hidden.length > 0;

/** The contents of a page. */
class PageOfChanges {
  readonly #changes: ReaderChanges;
  readonly #documents = new Map<string, StoredDocument>();
  readonly #removed = new Set<string>();

  constructor(changes: ReaderChanges) {
    this.#changes = changes;
  }

  get size(): number {
    return this.#documents.size + this.#removed.size;
  }

  get documents(): readonly StoredDocument[] {
    return [...this.#documents.values()];
  }

  get removed(): readonly string[] {
    return [...this.#removed];
  }

  /** @see ReaderChanges.of */
  changeOf(...document: Parameters<ReaderChanges['of']>): VisibleChange | undefined {
    return this.#changes.of(...document);
  }

  add(id: string, change: VisibleChange): void {
    if (change === 'REMOVED') this.#removed.add(id);
    else this.#documents.set(id, change);
  }

  /** Replaces a document's change in the page. @param present the document as it is shown */
  replace(id: string, versions: Versions, present: StoredDocument | undefined): void {
    this.#documents.delete(id);
    this.#removed.delete(id);
    const change = this.#changes.of(id, versions, present, true);
    if (change !== undefined) this.add(id, change);
  }
}

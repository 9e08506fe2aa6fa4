/**
 * The changes of a collection since a token, document by document, for clients that keep a copy.
 *
 * Pages are ordered by each document's last write, and a page's token has the place where the page ends. A document
 * that is written later moves behind that place, so a later page has it again. A client may therefore ask for pages at
 * any time, at any replica. The last page adds journaled writes and evictions, which have no log position.
 *
 * If the replica does not know what the client saw, or which documents were removed since, it sends the whole
 * collection.
 */

import { liveLimits } from '../../common/limits/live-queries.ts';
import { logLimits } from '../../common/limits/log.ts';
import { memoryLimits } from '../../common/limits/memory.ts';
import type { ChangesPage, ChangesRequest, FirstPages } from '../changes-page.ts';
import { touchPosition } from '../crdt/document.ts';
import { knownBytesOf } from '../crdt/memory.ts';
import type { Position } from '../crdt/version.ts';
import type { Random } from '../environment/random.ts';
import { asLongAs, type Steps } from '../environment/turns.ts';
import { newSecret } from '../log/ids.ts';
import { type CopyProgress, decodeToken, encodeToken, type Token } from '../names/causality-token.ts';
import { judgedAtOnce } from '../query/past/timeline.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { Place, TouchPlace } from '../state/indexes/touch-indexes.ts';
import { noNumbers } from '../state/journaled-numbers.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { ReplicaState } from '../state/state.ts';
import { endOf, type Listing, listChanges } from './change-listing.ts';
import { KeptListings } from './kept-listings.ts';
import { LoggedPast } from './logged-past.ts';
import { isRestricted, ReaderChanges, ruleOf, type Versions, type VisibleChange } from './reader-changes.ts';
import type { Standing } from './standing.ts';

/** The place at which a client continues, and the progress that its token records. */
interface From extends Omit<CopyProgress, 'place' | 'process' | 'since'> {
  /** The client had everything up to this position; undefined if it began with nothing. */
  readonly since: Position | undefined;
  readonly place: Place;
}

/** A page that is being filled, in one or more rounds. Each round reads one version. */
interface Filling {
  readonly request: ChangesRequest;
  readonly from: From;
  /** Undefined if the copy begins with this page. */
  readonly token: Token | undefined;
  readonly page: PageOfChanges;
  /**
   * The digest of the visibility changes that have no log position. It must be equal in all rounds, and is undefined
   * before the first round of a new copy.
   */
  unlogged: { readonly digest: string | undefined } | undefined;
}

/** The page needs the order of touches, which is not whole. */
type Unordered = 'UNORDERED';

/** A round ends the page, or names the place at which the next one begins. Undefined: the copy must begin anew. */
type Outcome = Pick<ChangesPage, 'token' | 'hasMore' | 'tokenUpTo'> | Place | Unordered | undefined;

interface WatchedPrefix {
  readonly prefix: Prefix;
  /** This process has seen every removal after this position. */
  readonly begun: Position;
  readonly listings: KeptListings;
}

const watchedFromNow = (prefix: Prefix): WatchedPrefix => ({
  prefix,
  begun: prefix.head.position,
  listings: new KeptListings(liveLimits.keptListings),
});

export class Changes {
  readonly #state: ReplicaState;
  readonly #standing: Standing;
  readonly #random: Random;
  readonly #inBackground: (steps: Steps<void>) => void;
  /** The collections whose order is being built in the background. */
  readonly #building = new Set<string>();
  /** A random name of this process, made with the first request for changes. */
  #name: string | undefined;
  #watched: WatchedPrefix;
  #copyToken = { of: '', token: '' };

  constructor(state: ReplicaState, standing: Standing, random: Random, inBackground: (steps: Steps<void>) => void) {
    this.#state = state;
    this.#standing = standing;
    this.#random = random;
    this.#inBackground = inBackground;
    this.#watched = watchedFromNow(state.prefix);
  }

  get #process(): string {
    this.#name ??= newSecret(this.#random);
    return this.#name;
  }

  /** @see Replica.copyToken */
  get copyToken(): string {
    const { token } = this.#state;
    if (this.#copyToken.of !== token) {
      const { journaled, evicted } = decodeToken(token, 'token');
      // With journaled writes or evictions, only a real page can say how they have changed visibility through
      // references.
      this.#copyToken = { of: token, token: journaled.size > 0 || evicted ? token : this.#lastToken() };
    }
    return this.#copyToken.token;
  }

  /** Undefined while readers see anything else than the log. */
  firstPages(collection: string): FirstPages | undefined {
    const { prefix, head, shownAt } = this.#state;
    const last = this.copyToken;
    const token = decodeToken(last, 'token');
    const { progress } = token;
    if (progress === undefined || shownAt.position !== head.position) return undefined;
    prefix.documents.indexes.touches.buildSome(collection, prefix);
    this.#prepareLater(collection);
    return {
      positionOf: ({ state }) => touchPosition(state, head.log),
      upTo: (place) => encodeToken({ ...token, progress: { ...progress, begun: head.position, place } }),
      last,
    };
  }

  /** Whether it is known what has changed since a token. */
  reachBackTo(token: Token): boolean {
    this.#watch();
    return this.#from(token) !== undefined;
  }

  /** Makes the order of a collection, in steps if it is large. */
  *#prepare(collection: string): Steps<void> {
    const state = this.#state;
    // Another prefix may take the place of this one between two steps.
    while (!state.prefix.documents.indexes.touches.buildSome(collection, state.prefix)) yield;
  }

  /** @throws {BadUserInputError} `after` is not a causality token */
  *read(request: ChangesRequest): Steps<ChangesPage> {
    let token = request.after === undefined ? undefined : decodeToken(request.after, 'after');
    for (;;) {
      const page = yield* this.#pageAfter(request, token);
      if (page === 'UNORDERED') yield* this.#prepare(request.collection);
      else if (page === undefined) token = undefined;
      else {
        if (!page.hasMore) this.#prepareLater(request.collection);
        return page;
      }
    }
  }

  /**
   * Builds the index of last writes, which makes later syncs cheaper. That begins after the last page, so as not to
   * slow the pages down.
   */
  #prepareLater(collection: string): void {
    if (this.#building.has(collection) || !this.#state.prefix.documents.indexes.touches.isBegun(collection)) return;
    this.#building.add(collection);
    this.#inBackground(this.#build(collection));
  }

  *#build(collection: string): Steps<void> {
    try {
      yield* this.#prepare(collection);
    } finally {
      this.#building.delete(collection);
    }
  }

  /** Fills a page until it is full or no changes are left. Returns undefined if the client must restart its copy. */
  *#pageAfter(request: ChangesRequest, token: Token | undefined): Steps<ChangesPage | Unordered | undefined> {
    const prefix = this.#watch();
    for (const [collection, fields] of ruleOf(request).fields)
      prefix.documents.indexes.histories.keep(collection, fields, prefix.head.position);
    const from = token === undefined ? this.#beginning() : this.#from(token);
    if (from === undefined) return undefined;
    const page = new PageOfChanges(from.place);
    const filling = { request, from, token, page, unlogged: token && { digest: request.rule?.unlogged } };
    for (let place = from.place; ;) {
      const outcome = yield* asLongAs(() => this.#state.prefix === prefix, this.#round(filling, place));
      if (outcome === undefined || outcome === 'UNORDERED') return outcome;
      if ('token' in outcome) {
        const { documents, removed } = page;
        return { ...outcome, initial: token === undefined, documents, removed, unlogged: filling.unlogged?.digest };
      }
      place = outcome;
    }
  }

  *#round(filling: Filling, place: Place): Steps<Outcome> {
    const { request, from, token, page } = filling;
    if (token !== undefined && !this.#knowsCopy(request, token)) return undefined;
    const state = this.#state;
    const { head } = state;
    const rule = ruleOf(request);
    const copy = { request, since: from.since, begun: from.begun };
    const kept = this.#watched.listings.take(copy, filling.unlogged?.digest, place);
    const since = isRestricted(request) ? (kept?.head ?? from.since ?? from.begun) : head.position;
    using past = new LoggedPast(state, new Set([request.collection, ...rule.fields.keys()]), since);
    const lastToken = this.#lastToken();
    const unlogged = this.#unlogged(filling);
    if (!(yield* past.complete())) return undefined;
    const timeline = yield* rule.over(past);
    filling.unlogged ??= { digest: timeline.unlogged };
    if (filling.unlogged.digest !== timeline.unlogged) return undefined;
    const changes = new ReaderChanges(copy, past, timeline);
    const listing = kept ?? (yield* listChanges(changes, place, request.first - page.size + 1));
    if (listing === undefined) return 'UNORDERED';
    const rest = yield* fill(page, request.first, listing, changes);
    const progress = { ...from, since: isRestricted(request) ? from.since : undefined, process: this.#process };
    const tokenSoFar = () => state.tokenOf({ ...progress, place: page.sent }, head);
    const parts = () => request.isSplit && { tokenUpTo: page.tokensLike(tokenSoFar()) };
    if (rest !== undefined) {
      this.#watched.listings.keep(copy, timeline.unlogged, page.sent, rest);
      return { token: tokenSoFar(), hasMore: true, ...parts() };
    }
    if (listing.end !== undefined || listing.head < past.head) return listing.end ?? endOf(listing.head);
    for (const [id, versions] of unlogged) page.set(id, changes.unloggedChangeOf(id, versions));
    // Writes during this page need one more page. After an empty page, steady writes could keep the client asking for
    // ever.
    return { token: lastToken, hasMore: page.size > 0 && past.isOutdated, ...(unlogged.size === 0 && parts()) };
  }

  #watch(): Prefix {
    const { prefix } = this.#state;
    if (this.#watched.prefix !== prefix) this.#watched = watchedFromNow(prefix);
    return prefix;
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

  /** For a client that has everything. */
  #lastToken(): string {
    const { prefix, evictions } = this.#state;
    const progress = { place: undefined, begun: 0, time: prefix.removed.newest, evictions: evictions.version };
    return this.#state.tokenOf({ ...progress, process: this.#process });
  }

  /**
   * The documents with journaled writes, and the evictions since the token.
   * @returns by id, the versions that the client may have beside that of the log
   */
  #unlogged({ request, from, token }: Filling): ReadonlyMap<string, Versions> {
    const state = this.#state;
    const { collection } = request;
    const seen = token && isRestricted(request) ? token.journaled : noNumbers;
    const ids = [...state.journaledIds(collection), ...state.evictions.addedSince(collection, from.evictions)];
    const versionsOf = (id: string): Versions => [
      ...(seen.size > 0 ? [state.journaledUpTo(seen, collection, id)] : []),
      ...(state.evictions.has(collection, id) ? [undefined] : []),
    ];
    return new Map(ids.map((id) => [id, versionsOf(id)]));
  }

  /**
   * Whether the replica can tell which documents a user under access rules has. Recent history has only the states of
   * the log. It knows neither how journaled writes looked before they reached the log, nor that a document was evicted.
   */
  #knowsCopy(request: ChangesRequest, { journaled, position, evicted, progress }: Token): boolean {
    if (!isRestricted(request)) return true;
    const { head, evictions } = this.#state;
    if (journaled.size > 0 && position < head.position) return false;
    // Only a token of `changes` says how journaled writes had changed visibility through references.
    if (journaled.size > 0 && progress === undefined && request.rule !== undefined) return false;
    if (!evicted || progress === undefined) return true;
    const beganWithNothing = progress.place !== undefined && progress.since === undefined;
    return beganWithNothing || !evictions.hasEndedSince(request.collection, progress.evictions);
  }

  /** Where the changes since a token begin, or undefined if the replica does not know what has changed. */
  #from(token: Token): From | undefined {
    const { progress, journaled, evicted } = token;
    const isOwn = progress?.process === this.#process;
    if (!this.#standing.isReached(token) || (evicted && !isOwn) || !this.#hasAll(journaled)) return undefined;
    const evictions = isOwn ? progress.evictions : 0;
    const allOfIt = endOf(token.position);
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
    return skipped.length < logLimits.skippedNumbers && !skipped.some(({ origin }) => journaled.has(origin));
  }
}

/** Adds listed changes to a page. @returns those that do not fit; undefined if all do */
function* fill(
  page: PageOfChanges,
  first: number,
  listing: Listing,
  changes: ReaderChanges,
): Steps<Listing | undefined> {
  const { places, start } = listing;
  for (let next = start; next < places.length; next += 1) {
    if (next > start && (next - start) % judgedAtOnce === 0) yield;
    const listed = places[next];
    const change = listed && changes.changeAt(listed, listing.head);
    if (listed === undefined || change === undefined) continue;
    if (page.size >= first || page.bytes >= memoryLimits.readAheadBytes) return { ...listing, start: next };
    page.add({ position: listed.position, id: listed.id }, change);
  }
  return undefined;
}

/** The contents of a page. */
class PageOfChanges {
  readonly #changes = new Map<string, VisibleChange>();
  readonly #places = new Map<string, TouchPlace>();
  /**
   * The place at which the next page begins. It has only the id of a document that the client got, so it reveals no
   * hidden id.
   */
  sent: TouchPlace;
  /** What the large ones among its documents take in memory. */
  bytes = 0;

  constructor({ position, id = '' }: Place) {
    this.sent = { position, id };
  }

  get size(): number {
    return this.#changes.size;
  }

  get documents(): readonly StoredDocument[] {
    return [...this.#changes.values()].filter((change) => change !== 'REMOVED');
  }

  get removed(): readonly string[] {
    return [...this.#changes].flatMap(([id, change]) => (change === 'REMOVED' ? id : []));
  }

  add(place: TouchPlace, change: VisibleChange): void {
    this.set(place.id, change);
    this.#places.set(place.id, place);
    this.sent = place;
    if (change !== 'REMOVED') this.bytes += knownBytesOf(change.state);
  }

  /** Gives the token with which the page would have ended at a document. @param last the token of `sent` */
  tokensLike(last: string): (id: string) => string | undefined {
    return (id) => {
      const { progress, ...token } = decodeToken(last, 'token');
      const place = this.#places.get(id);
      return progress && place && encodeToken({ ...token, progress: { ...progress, place } });
    };
  }

  /** A change takes the place of an earlier one of its document, at the end of the page. */
  set(id: string, change: VisibleChange | undefined): void {
    if (change === undefined) return;
    this.#changes.delete(id);
    this.#changes.set(id, change);
  }
}

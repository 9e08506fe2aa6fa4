/** A replica as far as a principal may see it: its status, and the streams of its changes. */

import { asError } from '../../common/as-error.ts';
import type { ChangesPage, ChangesRequest, FirstPages, ReadRule } from '../../replica/changes-page.ts';
import { converted, type Steps } from '../../replica/environment/turns.ts';
import type { OwnersOf } from '../../replica/erasure/tombstones.ts';
import { withoutTag } from '../../replica/names/causality-token.ts';
import { readPaths } from '../../replica/query/aggregates/grouping.ts';
import { checkSize, type GroupsChange, type LiveAggregateDefinition } from '../../replica/query/live/live-aggregate.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import { costOfMatching, countMatches } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery, Replica, TransactionListener, WriteRange } from '../../replica/replica.ts';
import type { ReplicaStatus } from '../../replica/status.ts';
import { isSystemCollection } from '../../replica/values/collections.ts';
import { routerOf } from '../audiences/router.ts';
import { withoutFormerKeys } from '../former-keys.ts';
import { GuardedQuery } from '../guarded-query.ts';
import { GuardedReader } from '../guarded-reader.ts';
import type { Holdings } from '../holdings.ts';
import { LossJudge } from '../loss-judge.ts';
import type { Rights } from '../rights.ts';
import type { ReadFrom } from '../rule-filter.ts';
import { conditionsOf, masksOfRules } from '../rule-filter.ts';
import { fieldsReadBy, RuleTimeline } from '../rule-timeline.ts';
import { SeenTransactions } from '../seen-transactions.ts';
import { checkQuery, checkRead, sightRules } from '../sight.ts';
import { textOf } from '../text.ts';
import { isTokenOf, retaggedFor, taggedFor, unloggedIn } from '../token-tags.ts';
import { aggregates, awaitRuleIndexes, GuardedLiveQuery, lists, preparedLive } from './guarded-live.ts';
import { type CopyListener, LiveCopy } from './live-copy.ts';
import { type LostFileListener, watchLostFiles } from './lost-files.ts';
import { type Owner, type ReadsListener, WatchedReads } from './watched-reads.ts';

export class GuardedReplica {
  readonly #replica: Replica;
  readonly #holdings: Holdings | undefined;
  readonly rights: Rights;

  constructor(replica: Replica, rights: Rights, holdings?: Holdings) {
    this.#holdings = holdings;
    this.#replica = replica;
    this.rights = rights;
  }

  /** The same replica for another principal. */
  as(rights: Rights): GuardedReplica {
    return new GuardedReplica(this.#replica, rights);
  }

  /** Its count of documents is of all of them. */
  get status(): ReplicaStatus {
    return this.#replica.status;
  }

  /** Of the present version, as the principal gets it. */
  get token(): string {
    return this.tokenFor(this.#replica.token);
  }

  /** @see Replica.copyToken */
  get copyToken(): string {
    return taggedFor(this.rights, this.#replica.copyToken);
  }

  get keys(): Replica['keys'] {
    return this.#replica.keys;
  }

  /** Not guarded: see `GuardedReader.versionJudge`. */
  get versions(): Replica['versions'] {
    return this.#replica.versions;
  }

  get isWhole(): boolean {
    return this.#replica.isWhole;
  }

  get turns(): Replica['turns'] {
    return this.#replica.turns;
  }

  get isSpoke(): boolean {
    return this.#replica.hub.status !== undefined;
  }

  isShared(collection: string): boolean {
    return this.#replica.hub.shares(collection);
  }

  get idempotencyStamp(): number {
    return this.#replica.idempotencyStamp;
  }

  /** @see GuardedReader.system */
  system(collection: string, id: string): StoredDocument | undefined {
    using view = this.#replica.read();
    return isSystemCollection(collection) ? view.get(collection, id) : undefined;
  }

  watchLostFiles(listener: LostFileListener): Disposable {
    return watchLostFiles(this.#replica.watches, listener);
  }

  /** @see Replica.watchStatus */
  watchStatus(changed: () => void): Disposable {
    return this.#replica.watchStatus(changed);
  }

  /** @see Replica.waitFor */
  waitFor(token: string, maximumMilliseconds: number): Promise<void> {
    return this.#replica.waitFor(token, maximumMilliseconds);
  }

  get otherSites(): Replica['otherSites'] {
    return this.#replica.otherSites;
  }

  /** @see Replica.verifyToken */
  verifyToken(token: string, maximumMilliseconds: number): Promise<void> {
    return this.#replica.verifyToken(token, maximumMilliseconds);
  }

  /** @see Replica.writesBy */
  writesBy(author: string | undefined, range: WriteRange): readonly string[] {
    return this.#replica.writesBy(author, range);
  }

  /** The token as the principal gets it: with a tag of the principal's rights. */
  tokenFor(token: string): string {
    return taggedFor(this.rights, token);
  }

  /** A token that another principal has got, as this one gets it. */
  retagged(token: string): string {
    return this.tokenFor(withoutTag(token));
  }

  /** Not guarded. @see Replica.statesBehindReasons */
  statesBehindReasons(collection: string, ids: readonly string[], token: string): readonly StoredDocument[] {
    return this.#replica.statesBehindReasons(collection, ids, token);
  }

  /**
   * @see Replica.live
   * @param ended the query cannot go on, or `next` has thrown: nothing that a reader does may stop the replica
   * @throws {BadUserInputError} the query names a hidden field
   */
  live(
    definition: LiveQueryDefinition,
    next: (event: LiveEvent) => void,
    ended: (error: Error) => void,
  ): OpenLiveQuery {
    this.#holdings?.checkList(definition.collection, definition.filter);
    return new GuardedLiveQuery(this.#replica, this.rights, lists, definition, { next, ended });
  }

  /** @see Replica.prepareLive @throws {BadUserInputError} the query names a hidden field */
  prepareLive(definition: LiveQueryDefinition): Steps<Disposable> {
    this.#holdings?.checkList(definition.collection, definition.filter);
    return preparedLive(this.#replica, this.rights, lists, definition);
  }

  /** Waits for the unfinished indexes that `copy` or a watched read of the collection would need. */
  awaitRuleIndexes(collection: string): Steps<void> {
    return awaitRuleIndexes(this.#replica, this.rights, collection);
  }

  /** @throws {BadUserInputError} the query names a hidden field */
  copy(query: ReadFrom, listener: CopyListener): LiveCopy {
    checkQuery(this.rights, query);
    return new LiveCopy(this.#replica, this.rights, query, listener);
  }

  watchReads<One extends Owner>(listener: ReadsListener<One>): WatchedReads<One> {
    return new WatchedReads(routerOf(this.#replica.watches), this.rights, listener);
  }

  /**
   * @see Replica.liveAggregate
   * @param ended the aggregate cannot go on, or has become too large, or `next` has thrown
   * @throws {BadUserInputError} the query names a hidden field
   */
  liveAggregate(
    definition: LiveAggregateDefinition,
    next: (event: LiveEvent<GroupsChange>) => void,
    ended: (error: Error) => void,
  ): OpenLiveQuery<GroupsChange> {
    const checked = (event: LiveEvent<GroupsChange>) => {
      checkSize(event.change.after);
      next(event);
    };
    checkRead(this.rights, definition.collection, readPaths(definition.grouping));
    this.#holdings?.checkList(definition.collection, definition.filter);
    return new GuardedLiveQuery(this.#replica, this.rights, aggregates, definition, { next: checked, ended });
  }

  /** @see Replica.prepareLiveAggregate @throws {BadUserInputError} the query names a hidden field */
  prepareLiveAggregate(definition: LiveAggregateDefinition): Steps<Disposable> {
    checkRead(this.rights, definition.collection, readPaths(definition.grouping));
    return preparedLive(this.#replica, this.rights, aggregates, definition);
  }

  /** @see Replica.changes @throws {BadUserInputError} `after` is not a token, or the query names a hidden field */
  *changes(request: ChangesRequest): Steps<ChangesPage> {
    const rights = this.rights;
    const { collection } = request;
    const after = this.known(request.after);
    const query = new GuardedQuery(rights, request, (all) => all);
    const guarded = query.isJoined
      ? { ...request, hidden: rights.hidden(collection), rule: readRule(rights, collection, after) }
      : query.plain;
    const page = yield* this.#replica.changes({ ...guarded, after });
    // In every format: without its tag, the next page would be the first again.
    const tagged = (token: string) => taggedFor(rights, token, page.unlogged);
    const tokenUpTo = (id: string) => {
      const token = page.tokenUpTo?.(id);
      return token && tagged(token);
    };
    return { ...page, token: tagged(page.token), ...(page.tokenUpTo && { tokenUpTo }) };
  }

  /** Runs steps over the present version, as the principal sees it. */
  *read<Result>(steps: (reader: GuardedReader) => Steps<Result>): Steps<Result> {
    using view = this.#replica.read();
    return yield* steps(new GuardedReader(view, this.rights, undefined));
  }

  /** How many matches the principal sees now. */
  *count({ collection, filter }: ReadFrom): Steps<number> {
    using view = this.#replica.read();
    const visible = yield* new GuardedReader(view, this.rights, undefined).visibleFilter(collection, filter);
    return visible === undefined ? view.count(collection) : yield* countMatches(view, collection, visible);
  }

  /** About how many documents it takes to find the matches that the principal sees now. */
  *costOf({ collection, filter }: ReadFrom): Steps<number> {
    using view = this.#replica.read();
    const visible = yield* new GuardedReader(view, this.rights, undefined).visibleFilter(collection, filter);
    return costOfMatching(view, collection, visible).documents;
  }

  /** The matches as the principal sees them at the first batch. The caller may pause after each. */
  *batches({ collection, filter }: ReadFrom): Generator<readonly StoredDocument[], void, undefined> {
    using view = this.#replica.read();
    yield* new GuardedReader(view, this.rights, undefined).matching(collection, filter);
  }

  /** Those of these documents that the principal sees now. */
  documents(collection: string, ids: Iterable<string>): readonly StoredDocument[] {
    using view = this.#replica.read();
    const reader = new GuardedReader(view, this.rights, undefined);
    return [...ids].flatMap((id) => reader.get(collection, id) ?? []);
  }

  /** @see WrittenDocuments.firstPages */
  firstPages(collection: string): FirstPages | undefined {
    const pages = this.#replica.writtenDocuments.firstPages(collection);
    const tagged = (token: string) => taggedFor(this.rights, token);
    return pages && { ...pages, upTo: (place) => tagged(pages.upTo(place)), last: tagged(pages.last) };
  }

  /** @see Replica.transactions @param shows whether the reader wants the changes of a collection */
  transactions(
    after: string | undefined,
    shows: (collection: string) => boolean,
    listener: TransactionListener,
  ): Disposable {
    const seen = new SeenTransactions(this.#replica, this.rights, shows);
    let isBehind = after !== undefined;
    const close = () => {
      stream[Symbol.dispose]();
      seen[Symbol.dispose]();
    };
    const ended = (error: unknown) => {
      close();
      listener.ended(asError(error));
    };
    const stream = this.#replica.transactions(after, {
      next: (transaction) => {
        try {
          const all = seen.changesOf(transaction);
          const changes = isBehind && !this.rights.isUnlimited ? all.map(withoutFormerKeys) : all;
          if (!isBehind) seen[Symbol.dispose]();
          if (changes.length > 0) listener.next(this.#tagged({ ...transaction, changes }));
        } catch (error) {
          ended(error);
        }
      },
      caughtUp: () => {
        isBehind = false;
        seen[Symbol.dispose]();
        listener.caughtUp?.();
      },
      ended,
    });
    return { [Symbol.dispose]: close };
  }

  /** Undefined for a token that was given to somebody with other rights. */
  known(after: string | undefined): string | undefined {
    return after !== undefined && isTokenOf(this.rights, after) ? after : undefined;
  }

  /**
   * Tags a token for these rights, so that it can resume. The caller has checked that the token's holder saw the same
   * rows as these rights show.
   */
  adopted(token: string): string {
    return retaggedFor(this.rights, token);
  }

  /**
   * Starts to store the history of the fields that the collection's rules read. A device that has loaded at another
   * replica can then resume here after a restart.
   */
  keepRuleHistory(collection: string): void {
    const rules = sightRules(this.rights, collection);
    const hidesFields = masksOfRules(rules.masks).length + this.rights.hidden(collection).length > 0;
    if (rules.visible !== undefined || hidesFields)
      this.#replica.recollection.keep(fieldsReadBy(collection, conditionsOf(rules)));
  }

  /** @param token of a history that the site has lost @throws {BadUserInputError} */
  lossJudge(token: string, ownersOf: OwnersOf): LossJudge {
    return new LossJudge(this.#replica, this.rights, token, ownersOf);
  }

  #tagged<Event extends { readonly token: string }>(event: Event): Event {
    return { ...event, token: this.tokenFor(event.token) };
  }
}

/** @param token of the request, if these rights got it */
function readRule(rights: Rights, collection: string, token: string | undefined): ReadRule {
  const rules = sightRules(rights, collection);
  return {
    key: textOf(rules),
    fields: fieldsReadBy(collection, conditionsOf(rules)),
    unlogged: token && unloggedIn(token),
    over: (past) => converted(RuleTimeline.over(past, rules), (timeline) => timeline.upTo(past.head)),
    restrict: (reader, filter) => new GuardedReader(reader, rights, undefined).visibleFilter(collection, filter),
  };
}

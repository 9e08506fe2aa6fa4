/** A replica as far as a principal may see it: its status, and the streams of its changes. */
import type { ChangesPage, ChangesRequest, ReadRule } from '../replica/changes-page.ts';
import { atOnce, converted, type Steps } from '../replica/environment/turns.ts';
import { readPaths } from '../replica/query/aggregates/grouping.ts';
import { masksOver } from '../replica/query/filters/masks.ts';
import { checkSize, type GroupsChange, type LiveAggregateDefinition } from '../replica/query/live/live-aggregate.ts';
import type { LiveQueryDefinition, Watched } from '../replica/query/live/result-change.ts';
import type { LiveEvent, OpenLiveQuery, Replica, TransactionListener, WriteRange } from '../replica/replica.ts';
import type { ReplicaStatus } from '../replica/status.ts';
import { GuardedQuery } from './guarded-query.ts';
import { GuardedReader } from './guarded-reader.ts';
import { JoinedLiveQuery, type JoinedOptions, preparedTogether } from './live/joined-live.ts';
import { everything } from './judgement.ts';
import type { Rights } from './rights.ts';
import { conditionsOf, type MaskRule } from './rule-filter.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { SeenTransactions } from './seen-transactions.ts';
import { checkRead, sightRules } from './sight.ts';
import { textOf } from './text.ts';
import { isTokenOf, taggedFor, tokenFor, unloggedIn } from './token-tags.ts';
import { Verdicts } from './verdicts.ts';
import { type ReadsListener, WatchedReads } from './live/watched-reads.ts';
import { presentLists, watchingLists } from './live/watched-rules.ts';

export class GuardedReplica {
  readonly #replica: Replica;
  readonly #rights: Rights;

  constructor(replica: Replica, rights: Rights) {
    this.#replica = replica;
    this.#rights = rights;
  }

  /** Its count of documents is of all of them. */
  get status(): ReplicaStatus {
    return this.#replica.status;
  }

  get isSpoke(): boolean {
    return this.#replica.hub.status !== undefined;
  }

  get idempotencyStamp(): number {
    return this.#replica.idempotencyStamp;
  }

  /** @see Replica.watchStatus */
  watchStatus(changed: () => void): Disposable {
    return this.#replica.watchStatus(changed);
  }

  /** @see Replica.waitFor */
  waitFor(token: string, maximumMilliseconds: number): Promise<void> {
    return this.#replica.waitFor(token, maximumMilliseconds);
  }

  /** @see Replica.writesBy */
  writesBy(author: string | undefined, range: WriteRange): readonly string[] {
    return this.#replica.writesBy(author, range);
  }

  /** The token as the principal gets it: with a tag of the principal's rights. */
  tokenFor(token: string): string {
    return tokenFor(this.#rights, token, this.#replica.siteFormat);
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
    return this.#open(
      definition,
      this.#masksOfList(definition),
      (query, notify) => this.#replica.live(query, notify),
      next,
      ended,
    );
  }

  /** @see Replica.prepareLive @throws {BadUserInputError} the query names a hidden field */
  prepareLive(definition: LiveQueryDefinition): Steps<Disposable> {
    return this.#prepare(definition, this.#masksOfList(definition), (query) => this.#replica.prepareLive(query));
  }

  /** Watches reads, each with the rights with which it was made. */
  watchReads<Owner>(listener: ReadsListener<Owner>): WatchedReads<Owner> {
    return new WatchedReads(this.#replica, listener);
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
    const open = this.#replica.liveAggregate.bind(this.#replica);
    return this.#open(definition, this.#masksOfGroups(definition), open, checked, ended);
  }

  /** @see Replica.prepareLiveAggregate @throws {BadUserInputError} the query names a hidden field */
  prepareLiveAggregate(definition: LiveAggregateDefinition): Steps<Disposable> {
    return this.#prepare(definition, this.#masksOfGroups(definition), (query) =>
      this.#replica.prepareLiveAggregate(query),
    );
  }

  /** A count shows no document. */
  #masksOfList({ collection, first }: LiveQueryDefinition): readonly MaskRule[] {
    return first === 0 ? [] : this.#rights.masks(collection);
  }

  /** @throws {BadUserInputError} the aggregate names a hidden field */
  #masksOfGroups({ collection, grouping }: LiveAggregateDefinition): readonly MaskRule[] {
    const paths = readPaths(grouping);
    checkRead(this.#rights, collection, paths);
    return masksOver(this.#rights.masks(collection), paths);
  }

  #prepare<Definition extends Watched>(
    definition: Definition,
    wanted: readonly MaskRule[],
    prepare: (definition: Definition) => Steps<Disposable>,
  ): Steps<Disposable> {
    const [replica, rights] = [this.#replica, this.#rights];
    return preparedTogether(function* (keep) {
      const query = new GuardedQuery(rights, definition, wanted);
      keep(yield* prepare(yield* query.resolved(watchingLists(replica, keep))));
    });
  }

  #open<Definition extends Watched, Change extends { readonly before: unknown; readonly after: unknown }>(
    definition: Definition,
    wanted: readonly MaskRule[],
    open: (definition: Definition, notify: (event: LiveEvent<Change>) => void) => OpenLiveQuery<Change>,
    next: (event: LiveEvent<Change>) => void,
    ended: (error: Error) => void,
  ): OpenLiveQuery<Change> {
    const notify = (event: LiveEvent<Change>) => {
      try {
        next(this.#tagged(event));
      } catch (error) {
        live[Symbol.dispose]();
        ended(error instanceof Error ? error : new Error(String(error)));
      }
    };
    const query = new GuardedQuery(this.#rights, definition, wanted);
    const live = query.isJoined ? this.#joined(query, { open, next: notify, ended }) : open(query.plain, notify);
    return {
      first: (after) => this.#tagged(live.first(this.#known(after))),
      since: (missed) => {
        const event = live.since(missed);
        return event && this.#tagged(event);
      },
      preferAsBase: () => live.preferAsBase(),
      [Symbol.dispose]: () => live[Symbol.dispose](),
    };
  }

  #joined<Definition extends Watched, Change extends { readonly before: unknown; readonly after: unknown }>(
    query: GuardedQuery<Definition>,
    options: Pick<JoinedOptions<Definition, Change>, 'open' | 'next' | 'ended'>,
  ): OpenLiveQuery<Change> {
    const replica = this.#replica;
    const rule = query.rules.visible ?? everything;
    return new JoinedLiveQuery({
      ...options,
      read: (find) => atOnce(query.resolved(presentLists(replica, find))),
      watch: (source, changed) => replica.live(source, changed),
      // The lists say nothing of a document that has left the query (Q44).
      judge: () => {
        const view = replica.read();
        const verdicts = new Verdicts(view);
        return { isVisible: (document) => verdicts.allows(rule, document), [Symbol.dispose]: () => view.close() };
      },
    });
  }

  /** @see Replica.changes @throws {BadUserInputError} `after` is not a token, or the query names a hidden field */
  *changes(request: ChangesRequest): Steps<ChangesPage> {
    const rights = this.#rights;
    const { collection } = request;
    const after = this.#known(request.after);
    const query = new GuardedQuery(rights, request, rights.masks(collection));
    const guarded = query.isJoined
      ? { ...request, hidden: rights.hidden(collection), rule: readRule(rights, collection, after) }
      : query.plain;
    const page = yield* this.#replica.changes({ ...guarded, after });
    // In every format: without its tag, the next page would be the first again.
    return { ...page, token: taggedFor(rights, page.token, page.unlogged) };
  }

  /** @see Replica.transactions @param shows whether the reader wants the changes of a collection */
  transactions(
    after: string | undefined,
    shows: (collection: string) => boolean,
    listener: TransactionListener,
  ): Disposable {
    const seen = new SeenTransactions(this.#replica, this.#rights, shows);
    let isBehind = after !== undefined;
    const close = () => {
      stream[Symbol.dispose]();
      seen[Symbol.dispose]();
    };
    const ended = (error: unknown) => {
      close();
      listener.ended(error instanceof Error ? error : new Error(String(error)));
    };
    const stream = this.#replica.transactions(after, {
      next: (transaction) => {
        try {
          const changes = seen.changesOf(transaction);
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
  #known(after: string | undefined): string | undefined {
    return after !== undefined && isTokenOf(this.#rights, after) ? after : undefined;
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

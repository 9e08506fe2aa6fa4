/** A replica as far as a principal may see it: its status, and the streams of its changes. */
import { limits } from '../common/limits.ts';
import type { ChangesPage, ChangesRequest, ReadRule } from '../replica/changes-page.ts';
import { converted, type Steps } from '../replica/environment/turns.ts';
import { readPaths } from '../replica/query/aggregates/grouping.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { checkSize, type GroupsChange, type LiveAggregateDefinition } from '../replica/query/live/live-aggregate.ts';
import type { LiveQueryDefinition, Watched } from '../replica/query/live/result-change.ts';
import type { LiveEvent, OpenLiveQuery, Replica, TransactionListener, WriteRange } from '../replica/replica.ts';
import type { ReplicaStatus } from '../replica/status.ts';
import { JoinedLiveQuery, type JoinedOptions, preparedTogether } from './joined-live.ts';
import type { Rights } from './rights.ts';
import { isPlain, type RuleFilter } from './rule-filter.ts';
import { RulePlans } from './rule-plans.ts';
import { fieldsReadBy, RuleTimeline } from './rule-timeline.ts';
import { SeenTransactions } from './seen-transactions.ts';
import { both, checkQuery, checkRead, visibleFilter } from './sight.ts';
import { textOf } from './text.ts';
import { isTokenOf, taggedFor, tokenFor, unloggedIn } from './token-tags.ts';
import { Verdicts } from './verdicts.ts';
import { type ReadsListener, WatchedReads } from './watched-reads.ts';
import { presentFilter, watchRule } from './watched-rules.ts';

/** Restricts a query to what the rules allow. @param visible their filter; undefined allows all documents */
type Restrict<Query> = (rights: Rights, query: Query, visible: Filter | undefined) => Query;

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
    return this.#open(definition, restricted, (query, notify) => this.#replica.live(query, notify), next, ended);
  }

  /** @see Replica.prepareLive @throws {BadUserInputError} the query names a hidden field */
  prepareLive(definition: LiveQueryDefinition): Steps<Disposable> {
    return this.#prepare(definition, restricted, (query) => this.#replica.prepareLive(query));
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
    return this.#open(definition, restrictedAggregate, open, checked, ended);
  }

  /** @see Replica.prepareLiveAggregate @throws {BadUserInputError} the query names a hidden field */
  prepareLiveAggregate(definition: LiveAggregateDefinition): Steps<Disposable> {
    return this.#prepare(definition, restrictedAggregate, (query) => this.#replica.prepareLiveAggregate(query));
  }

  #prepare<Definition extends Watched>(
    definition: Definition,
    restrict: Restrict<Definition>,
    prepare: (definition: Definition) => Steps<Disposable>,
  ): Steps<Disposable> {
    const [replica, rights] = [this.#replica, this.#rights];
    const rule = rights.visible(definition.collection);
    return preparedTogether(function* (keep) {
      checkQuery(rights, definition);
      if (rule === undefined || isPlain(rule)) keep(yield* prepare(restrict(rights, definition, rule)));
      else {
        const lists = yield* watchRule(replica, definition, rule, keep);
        keep(yield* prepare(withLists(restrict(rights, definition, undefined), lists)));
      }
    });
  }

  #open<Definition extends Watched, Change extends { readonly before: unknown; readonly after: unknown }>(
    definition: Definition,
    restrict: Restrict<Definition>,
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
    const rule = this.#rights.visible(definition.collection);
    const live =
      rule === undefined || isPlain(rule)
        ? open(restrict(this.#rights, definition, rule), notify)
        : this.#joined(restrict(this.#rights, definition, undefined), rule, { open, next: notify, ended });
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
    definition: Definition,
    rule: RuleFilter,
    options: Pick<JoinedOptions<Definition, Change>, 'open' | 'next' | 'ended'>,
  ): OpenLiveQuery<Change> {
    const replica = this.#replica;
    return new JoinedLiveQuery({
      ...options,
      read: (find) => withLists(definition, presentFilter(replica, definition, rule, find)),
      watch: (query, changed) => replica.live(query, changed),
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
    const rule = rights.visible(request.collection);
    const after = this.#known(request.after);
    const guarded =
      rule === undefined || isPlain(rule)
        ? restricted(rights, request, rule)
        : {
            ...restricted(rights, request, undefined),
            rule: readRule(request.collection, rule, after && unloggedIn(rights, after)),
          };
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

/** @throws {BadUserInputError} the aggregate names a hidden field */
function restrictedAggregate(
  rights: Rights,
  definition: LiveAggregateDefinition,
  visible: Filter | undefined,
): LiveAggregateDefinition {
  const { collection, grouping } = definition;
  checkRead(rights, collection, readPaths(grouping));
  return { ...definition, filter: visibleFilter(rights, definition, visible) };
}

/** L71. A definition with the filter of a rule that follows references. */
const withLists = <Definition extends Watched>(definition: Definition, lists: Filter): Definition => ({
  ...definition,
  filter: both(lists, definition.filter),
  most: limits.liveDocuments,
});

/** @param unlogged what the token of the request has */
const readRule = (collection: string, rule: RuleFilter, unlogged: string | undefined): ReadRule => ({
  key: textOf(rule),
  fields: fieldsReadBy(collection, rule),
  unlogged,
  over: (past) => converted(RuleTimeline.over(past, rule), (timeline) => timeline.upTo(past.head)),
  restrict: (reader, filter) =>
    converted(new RulePlans(reader).filterFor({ collection, filter }, rule), (lists) => both(lists, filter)),
});

function restricted<Query extends LiveQueryDefinition | ChangesRequest>(
  rights: Rights,
  query: Query,
  visible: Filter | undefined,
): Query {
  const filter = visibleFilter(rights, query, visible);
  return { ...query, filter, visible, hidden: rights.hidden(query.collection) };
}

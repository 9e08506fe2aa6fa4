/** A replica as far as a principal may see it: its status, and the streams of its changes. */
import { limits } from '../common/limits.ts';
import type { ChangesPage, ChangesRequest } from '../replica/changes-page.ts';
import { allPaths, writtenPaths } from '../replica/crdt/written-paths.ts';
import type { Steps } from '../replica/environment/turns.ts';
import { readPaths } from '../replica/query/aggregates/grouping.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import { checkSize, type GroupsChange, type LiveAggregateDefinition } from '../replica/query/live/live-aggregate.ts';
import type { LiveQueryDefinition, Watched } from '../replica/query/live/result-change.ts';
import type {
  LiveEvent,
  LoggedChange,
  OpenLiveQuery,
  Replica,
  TransactionListener,
  WriteRange,
} from '../replica/replica.ts';
import type { ReplicaStatus } from '../replica/status.ts';
import { decodeToken } from '../replica/token.ts';
import { JoinedLiveQuery, preparedTogether } from './joined-live.ts';
import type { Rights } from './rights.ts';
import { checkRead, isWithin, seen, visibleFilter } from './sight.ts';
import { isTokenOf, taggedFor, tokenFor } from './token-tags.ts';
import { type Referred, Verdicts } from './verdicts.ts';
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
    return this.#open(definition, restrictedQuery, (query, notify) => this.#replica.live(query, notify), next, ended);
  }

  /** @see Replica.prepareLive @throws {BadUserInputError} the query names a hidden field */
  prepareLive(definition: LiveQueryDefinition): Steps<Disposable> {
    return this.#prepare(definition, restrictedQuery, (query) => this.#replica.prepareLive(query));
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
      yield* watchRule(replica, rule, keep);
      keep(yield* prepare(restrict(rights, definition, presentFilter(replica, rule).filter)));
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
    const read = () => {
      const { filter, sources } = presentFilter(this.#replica, this.#rights.visible(definition.collection));
      return { definition: restrict(this.#rights, definition, filter), sources };
    };
    const watch = (query: LiveQueryDefinition, changed: () => void) => this.#replica.live(query, changed);
    const live = this.#rights.followsReferences
      ? new JoinedLiveQuery({ read, open, watch, next: notify, ended })
      : open(read().definition, notify);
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

  /** @see Replica.changes @throws {BadUserInputError} `after` is not a token, or the query names a hidden field */
  *changes(request: ChangesRequest): Steps<ChangesPage> {
    const [replica, rights] = [this.#replica, this.#rights];
    const rule = rights.visible(request.collection);
    const after = this.#known(request.after);
    // Documents come into sight and leave it without a change of their own: only the pages of one copy can go on.
    const isCopied = after !== undefined && decodeToken(after, 'after').progress?.place === undefined;
    const known = rights.followsReferences && isCopied ? undefined : after;
    // Rights may change during these steps, so the filter is read after them, in the turn in which the page begins.
    using _watching = yield* preparedTogether((keep) => watchRule(replica, rule, keep));
    yield* replica.prepareChanges(request.collection);
    const { filter } = presentFilter(replica, rule);
    const page = yield* replica.changes({ ...restricted(rights, request, filter), after: known });
    // In every format: without its tag, the next page would be the first again.
    return { ...page, token: taggedFor(rights, page.token) };
  }

  /** @see Replica.transactions */
  transactions(after: string | undefined, listener: TransactionListener): Disposable {
    const stream = this.#replica.transactions(after, {
      ...listener,
      next: (transaction) => {
        try {
          using view = this.#replica.read();
          const present = new Verdicts(view);
          const changes = transaction.changes.flatMap((change) => seenChange(this.#rights, change, present) ?? []);
          if (changes.length > 0) listener.next(this.#tagged({ ...transaction, changes }));
        } catch (error) {
          stream[Symbol.dispose]();
          listener.ended(error instanceof Error ? error : new Error(String(error)));
        }
      },
    });
    return stream;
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
  return {
    ...definition,
    filter: visibleFilter(rights, definition, visible),
    most: mostMatches(rights, definition),
  };
}

const restrictedQuery: Restrict<LiveQueryDefinition> = (rights, definition, visible) => ({
  ...restricted(rights, definition, visible),
  most: mostMatches(rights, definition),
});

const mostMatches = (rights: Rights, { most }: Watched): number | undefined =>
  rights.followsReferences ? limits.liveDocuments : most;

function restricted<Query extends LiveQueryDefinition | ChangesRequest>(
  rights: Rights,
  query: Query,
  visible: Filter | undefined,
): Query {
  const filter = visibleFilter(rights, query, visible);
  return { ...query, filter, visible, hidden: rights.hidden(query.collection) };
}

/**
 * The change as the principal sees it; undefined if the principal sees none. A document that comes into sight is like a
 * new one, and one that gets out of sight is like a removed one.
 * @throws {HistoryUnavailableError}
 */
function seenChange(rights: Rights, change: LoggedChange, referred: Referred): LoggedChange | undefined {
  const hidden = rights.hidden(change.collection);
  if (hidden.length === 0 && rights.visible(change.collection) === undefined) return change;
  const { before, after } = change.around();
  const was = before && seen(rights, before, referred);
  const is = after && seen(rights, after, referred);
  if (was === undefined && is === undefined) return undefined;
  const document = change.document && seen(rights, change.document, referred);
  if (is === undefined) return { ...change, kind: 'REMOVED', paths: [], document };
  if (was === undefined) return { ...change, kind: 'UPSERTED', paths: allPaths(is.state), document };
  const operations = change.operations.filter(({ path }) => !hidden.some((other) => isWithin(path, other)));
  if (operations.length === 0) return undefined;
  return { ...change, kind: 'UPSERTED', paths: writtenPaths(operations), document };
}

/** Live lists and aggregates, as far as a principal may see them. */

import { asError } from '../../common/as-error.ts';
import { atOnce, type Steps } from '../../replica/environment/turns.ts';
import { readPaths } from '../../replica/query/aggregates/grouping.ts';
import { masksOver } from '../../replica/query/filters/masks.ts';
import type { GroupsChange, LiveAggregateDefinition } from '../../replica/query/live/live-aggregate.ts';
import type { LiveQueryDefinition, ResultChange, Watched } from '../../replica/query/live/result-change.ts';
import { hasLateIndexes } from '../../replica/query/plans/needed-index.ts';
import type { LiveEvent, OpenLiveQuery, Replica } from '../../replica/replica.ts';
import { type Router, routerOf } from '../audiences/router.ts';
import type { Follower } from '../audiences/viewers.ts';
import { GuardedQuery, type WantedMasks } from '../guarded-query.ts';
import { everything } from '../judgement.ts';
import type { Rights } from '../rights.ts';
import { conditionsOf, type SightRules } from '../rule-filter.ts';
import { sightRules } from '../sight.ts';
import { isTokenOf, taggedFor } from '../token-tags.ts';
import { Verdicts } from '../verdicts.ts';
import { deaf, GrantedLiveQuery, type GrantedOptions, isOpenFor, type LiveListener } from './granted-query.ts';
import { type Following, JoinedLiveQuery, preparedTogether } from './joined-live.ts';
import { presentLists, watchingLists } from './watched-rules.ts';

interface LiveKind<Definition, Change> {
  masksOf(definition: Definition): WantedMasks;
  prepare(replica: Replica, definition: Definition): Steps<Disposable>;
  open(replica: Replica, definition: Definition, notify: (event: LiveEvent<Change>) => void): OpenLiveQuery<Change>;
}

export const lists: LiveKind<LiveQueryDefinition, ResultChange> = {
  // A count shows no document.
  masksOf: (definition) => (all) => (definition.first === 0 ? [] : all),
  prepare: (replica, definition) => replica.prepareLive(definition),
  open: (replica, definition, notify) => replica.live(definition, notify),
};

export const aggregates: LiveKind<LiveAggregateDefinition, GroupsChange> = {
  masksOf: (definition) => (all) => masksOver(all, readPaths(definition.grouping)),
  prepare: (replica, definition) => replica.prepareLiveAggregate(definition),
  open: (replica, definition, notify) => replica.liveAggregate(definition, notify),
};

/**
 * Waits for the unfinished indexes that a read rule needs. Call it before a subscription starts, because the user's
 * memberships are then read without a pause.
 */
export function* awaitRuleIndexes({ watches: { reader } }: Replica, rights: Rights, collection: string): Steps<void> {
  if (hasLateIndexes(reader)) yield* new Verdicts(reader).awaitIndexes(conditionsOf(sightRules(rights, collection)));
}

/** @see Replica.prepareLive */
export const preparedLive = <Definition extends Watched, Change extends Following>(
  replica: Replica,
  rights: Rights,
  kind: LiveKind<Definition, Change>,
  definition: Definition,
): Steps<Disposable> =>
  preparedTogether(function* (keep) {
    const query = new GuardedQuery(rights, definition, kind.masksOf(definition));
    if (!query.isJoined) return keep(yield* kind.prepare(replica, query.plain));
    yield* awaitRuleIndexes(replica, rights, definition.collection);
    const router = routerOf(replica.watches);
    const follower: Follower = { interestsIn: () => [], notify() {}, fail() {} };
    const viewer = router.follow(rights, definition.collection, follower);
    keep({ [Symbol.dispose]: () => router.unfollow(viewer, follower) });
    if (isOpenFor(viewer, definition)) return keep(new GuardedLiveQuery(replica, rights, kind, definition, deaf));
    const granted = query.under(viewer.grantedRules);
    keep(yield* kind.prepare(replica, yield* granted.resolved(watchingLists(replica, keep))));
  });

/**
 * A live query under a principal's rights. It tags its tokens with these rights (A7). It ends if its listener throws,
 * so that no subscriber can stop the replica.
 */
export class GuardedLiveQuery<Definition extends Watched, Change extends Following>
  implements OpenLiveQuery<Change>, GrantedOptions<Change>
{
  readonly rights: Rights;
  definition: Definition;
  readonly #replica: Replica;
  readonly #kind: LiveKind<Definition, Change>;
  readonly #listener: LiveListener<Change>;
  readonly #live: OpenLiveQuery<Change>;

  /** @throws {BadUserInputError} the query names a hidden field */
  constructor(
    replica: Replica,
    rights: Rights,
    kind: LiveKind<Definition, Change>,
    definition: Definition,
    listener: LiveListener<Change>,
  ) {
    this.#replica = replica;
    this.rights = rights;
    this.#kind = kind;
    this.definition = definition;
    this.#listener = listener;
    const query = this.#query;
    this.#live = query.isJoined ? new GrantedLiveQuery(this) : kind.open(replica, query.plain, this.next.bind(this));
  }

  get router(): Router {
    return routerOf(this.#replica.watches);
  }

  first(after?: string): LiveEvent<Change> {
    return this.#tagged(this.#live.first(after !== undefined && isTokenOf(this.rights, after) ? after : undefined));
  }

  since(missed: LiveEvent<Change>): LiveEvent<Change> | undefined {
    const event = this.#live.since(missed);
    return event && this.#tagged(event);
  }

  preferAsBase(): void {
    this.#live.preferAsBase();
  }

  next(event: LiveEvent<Change>): void {
    try {
      this.#listener.next(this.#tagged(event));
    } catch (error) {
      this[Symbol.dispose]();
      this.ended(asError(error));
    }
  }

  ended(error: Error): void {
    this.#listener.ended(error);
  }

  open(rules: SightRules, listener: LiveListener<Change>): OpenLiveQuery<Change> {
    return joined(this.#replica, this.#kind, this.#query.under(rules), listener);
  }

  [Symbol.dispose](): void {
    this.#live[Symbol.dispose]();
  }

  get #query(): GuardedQuery<Definition> {
    return new GuardedQuery(this.rights, this.definition, this.#kind.masksOf(this.definition));
  }

  #tagged({ initial, change, token, writes }: LiveEvent<Change>): LiveEvent<Change> {
    return { initial, change, token: taggedFor(this.rights, token), writes };
  }
}

function joined<Definition extends Watched, Change extends Following>(
  replica: Replica,
  kind: LiveKind<Definition, Change>,
  query: GuardedQuery<Definition>,
  listener: LiveListener<Change>,
): OpenLiveQuery<Change> {
  const rule = query.rules.visible ?? everything;
  return new JoinedLiveQuery<Definition, Change>({
    ...listener,
    open: (definition, notify) => kind.open(replica, definition, notify),
    read: (find) => atOnce(query.resolved(presentLists(replica, find))),
    watch: (source, changed) => replica.live(source, changed),
    // The query's lists of ids do not cover a document that has left the query, so the rule is evaluated directly.
    judge: () => {
      let verdicts: Verdicts | undefined;
      return (document) => {
        verdicts ??= new Verdicts(replica.watches.reader);
        return verdicts.allows(rule, document);
      };
    },
  });
}

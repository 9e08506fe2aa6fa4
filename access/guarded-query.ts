/**
 * A live query, or a request for changes, with the rules that restrict it.
 * A mask that follows references gets lists of ids, as the read rule does.
 */
import { invariant } from '../common/invariant.ts';
import { liveLimits } from '../common/limits/live-queries.ts';
import { atOnce, done, type Steps } from '../replica/environment/turns.ts';
import type { Watched } from '../replica/query/live/result-change.ts';
import { masked, masksFor, type Resolve, unmasked } from './masked-queries.ts';
import type { Rights } from './rights.ts';
import { isPlain, type MaskRule, type SightRules } from './rule-filter.ts';
import { both, checkQuery, isJoined, sightRules } from './sight.ts';

export type WantedMasks = (all: readonly MaskRule[]) => readonly MaskRule[];

export class GuardedQuery<Query extends Watched> {
  /** With only the masks that the query depends on. */
  readonly rules: SightRules;
  readonly isJoined: boolean;
  readonly #rights: Rights;
  readonly #query: Query;
  readonly #want: WantedMasks;
  readonly #wanted: readonly MaskRule[];

  /**
   * @param want picks the masks that apply to the matches
   * @param granted see `under`
   * @throws {BadUserInputError} the query names a hidden field
   */
  constructor(rights: Rights, query: Query, want: WantedMasks, granted?: SightRules) {
    const rules = granted ?? sightRules(rights, query.collection);
    const wanted = want(rules.masks);
    checkQuery(rights, query);
    this.rules = { visible: rules.visible, masks: masksFor(query, rules.masks, wanted) };
    this.isJoined = granted !== undefined || isJoined(this.rules);
    this.#want = want;
    this.#rights = rights;
    this.#query = query;
    this.#wanted = wanted;
  }

  /** The same query under other rules, which must currently allow the same documents. */
  under(rules: SightRules): GuardedQuery<Query> {
    return new GuardedQuery(this.#rights, this.#query, this.#want, rules);
  }

  /** The query for the replica, if its rules follow no reference. */
  get plain(): Query {
    invariant(!this.isJoined, 'only the lists of a version stand for joins');
    return atOnce(this.resolved(() => done(undefined)));
  }

  /** The query for the replica. It has the filter of the rule before it is planned, so that can use an index. */
  *resolved(resolve: Resolve): Steps<Query> {
    const query = this.#query;
    const { visible: rule, masks: all } = this.rules;
    const plain = rule !== undefined && isPlain(rule) ? rule : undefined;
    const visible = rule && (plain ?? (yield* resolve(unmasked(query, all), rule, false)));
    const inSight: Resolve = (among, mask) => resolve({ ...among, filter: both(visible, among.filter) }, mask, true);
    const { filter, masks } = yield* masked(query, all, this.#wanted, inSight);
    return {
      ...query,
      filter: both(visible, filter),
      visible: plain,
      hidden: this.#rights.hidden(query.collection),
      masks,
      // A query with joins is reopened without a pause when a referenced document changes, so its size is limited.
      ...(this.isJoined && { most: liveLimits.liveDocuments }),
    };
  }
}

/**
 * Turns a rule into a filter for a live query, with a list of ids in place of each join.
 *
 * Inner live queries watch the referenced documents. Their first read pauses, and from then on they know the current
 * ids in every turn without a search. So a rule cannot stall the server.
 *
 * A list has only the ids that the query can meet: those in its filter, or those to which its own documents refer, if
 * these are fewer than the user sees behind two references.
 */

import { PayloadTooLargeError } from '../../common/errors.ts';
import { refersToOneOf } from '../../definitions/reference-paths.ts';
import { done, type Steps } from '../../replica/environment/turns.ts';
import { idPath, isIdPath } from '../../replica/query/filters/fields.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { isMembersPath } from '../../replica/query/members.ts';
import { costOfMatching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { Path } from '../../replica/values/keypath.ts';
import { sortStrings } from '../../replica/values/value.ts';
import { unsettled } from '../judgement.ts';
import type { Resolve } from '../masked-queries.ts';
import { namedIds } from '../narrowed-rule.ts';
import type { ReadFrom } from '../rule-filter.ts';
import {
  type Join,
  joinedIds,
  joinsOf,
  pathOfJoin,
  type RuleFilter,
  referredIds,
  tooManyBehind,
  withoutJoins,
} from '../rule-filter.ts';
import { both } from '../sight.ts';
import { type Find, type Keep, watching } from './joined-live.ts';

/**
 * Opens the live queries that `presentLists` reads. A filter is as of their first results.
 * @throws {PayloadTooLargeError} too many documents match behind a reference
 */
export function watchingLists(replica: Replica, keep: Keep): Resolve {
  const lists = new RuleLists(replica, function* (source) {
    try {
      keep(yield* replica.prepareLive(watching(source)));
    } catch (error) {
      throw error instanceof PayloadTooLargeError ? tooManyBehind(source.collection) : error;
    }
    using live = replica.live(watching(source), () => {});
    return [...live.first().change.after];
  });
  return (query, rule, isMask) => lists.filterOf(query, rule, isMask);
}

/** Gives the filter of a rule without a pause. */
export function presentLists(replica: Replica, find: Find): Resolve {
  const lists = new RuleLists(replica, (...source) => done(find(...source)));
  return (query, rule, isMask) => lists.filterOf(query, rule, isMask);
}

type FindInSteps = (...source: Parameters<Find>) => Steps<readonly StoredDocument[]>;

/** A set is tested once for each sought id. Beyond this many, all documents behind the join are read. */
const mostSoughtMembers = 64;

class RuleLists {
  readonly #replica: Pick<Replica, 'read'>;
  readonly #find: FindInSteps;

  constructor(replica: Pick<Replica, 'read'>, find: FindInSteps) {
    this.#replica = replica;
    this.#find = find;
  }

  *filterOf(query: ReadFrom, rule: RuleFilter, isMask = false): Steps<Filter> {
    const lists = new Map<Join, readonly string[]>();
    for (const join of joinsOf(rule)) lists.set(join, yield* this.#listOf(query, join, isMask));
    return withoutJoins(rule, (join) => ({ kind: 'in', path: pathOfJoin(join), values: lists.get(join) ?? [] }));
  }

  *#listOf(query: ReadFrom, join: Join, isMask: boolean): Steps<readonly string[]> {
    const named = yield* this.#named(query, pathOfJoin(join));
    if (named !== undefined) return yield* this.#among(named, join);
    const { collection } = join;
    const all = { collection, filter: yield* this.filterOf({ collection, filter: undefined }, join.filter) };
    const isDeep = join.kind === 'is' && joinsOf(join.filter).some(({ kind }) => kind === 'is');
    // A mask need not mention the user, so its join may hold for the documents of all tenants.
    if (!(isDeep || isMask) || this.#costOf(all) <= this.#costOf(query))
      return yield* this.#ids(all, (one) => joinedIds(join, one));
    return yield* this.#among(yield* this.#referred(query, pathOfJoin(join)), join);
  }

  /** The ids at a path of all matches, if the filter names these ids or the matches themselves. */
  *#named({ collection, filter }: ReadFrom, path: Path): Steps<readonly string[] | undefined> {
    const own = namedIds(filter, idPath);
    if (isIdPath(path)) return own;
    if (own !== undefined) return yield* this.#referred({ collection, filter: oneOf(idPath, own) }, path);
    const named = namedIds(filter, path);
    if (named === undefined) return undefined;
    // The rule also tests the reference that a concurrent creator wrote, which may lead to another document (R2).
    return [...named, ...(yield* this.#referred({ collection, filter: both(unsettled, oneOf(path, named)) }, path))];
  }

  /** Those of the ids for which a join holds. */
  *#among(ids: readonly string[], join: Join): Steps<readonly string[]> {
    const { collection } = join;
    const wanted = new Set(ids);
    const path = join.kind === 'is' ? idPath : join.reference;
    const isLong = isMembersPath(path) && wanted.size > mostSoughtMembers;
    const named = isLong ? undefined : refersToOneOf(path, sortStrings([...wanted]));
    const filter: Filter | undefined =
      named && join.kind === 'some' && join.countsDoubtful ? { kind: 'or', filters: [named, unsettled] } : named;
    const source = { collection, filter: both(filter, yield* this.filterOf({ collection, filter }, join.filter)) };
    return yield* this.#ids(source, (match) => joinedIds(join, match).filter((id) => wanted.has(id)));
  }

  #referred(source: ReadFrom, path: Path): Steps<readonly string[]> {
    return this.#ids(source, (document) => referredIds(document, path));
  }

  /** In order, so that equal lists are spelt the same. */
  *#ids(source: ReadFrom, idsOf: (document: StoredDocument) => readonly string[]): Steps<readonly string[]> {
    return sortStrings([...new Set((yield* this.#find(source, idsOf)).flatMap(idsOf))]);
  }

  #costOf({ collection, filter }: ReadFrom): number {
    using view = this.#replica.read();
    return costOfMatching(view, collection, filter).documents;
  }
}

const oneOf = (path: Path, values: readonly string[]): Filter => ({ kind: 'in', path, values });

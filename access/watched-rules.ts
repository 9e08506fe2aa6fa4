/**
 * The rules for readers that must be as of the present version: live queries, and `changes`.
 * A14. Live queries watch the documents behind the references. They are read in steps, and then know the present ids in
 *      every turn without a search.
 */
import { PayloadTooLargeError } from '../common/errors.ts';
import { atOnce, done, type Steps } from '../replica/environment/turns.ts';
import type { Replica } from '../replica/replica.ts';
import { type JoinedFilter, type Keep, type ReadFrom, watchedDocuments, watching } from './joined-live.ts';
import { filterOfRule, isPlain, type RuleFilter, tooManyBehind } from './rule-filter.ts';

/**
 * Opens the live queries that `presentFilter` reads.
 * @param rule undefined allows all documents
 * @throws {PayloadTooLargeError} too many documents match behind a reference
 */
export function* watchRule(replica: Replica, rule: RuleFilter | undefined, keep: Keep): Steps<void> {
  if (rule === undefined) return;
  yield* filterOfRule(rule, function* (source) {
    try {
      keep(yield* replica.prepareLive(watching(source)));
    } catch (error) {
      throw error instanceof PayloadTooLargeError ? tooManyBehind(source.collection) : error;
    }
    return watchedDocuments(replica, source);
  });
}

/** The filter of a rule at the present version. It searches, in this turn, for the documents that nobody watches. */
export function presentFilter(replica: Replica, rule: RuleFilter | undefined): JoinedFilter {
  const sources: ReadFrom[] = [];
  if (rule === undefined || isPlain(rule)) return { filter: rule, sources };
  const find = (source: ReadFrom) => {
    sources.push(source);
    return done(watchedDocuments(replica, source));
  };
  return { filter: atOnce(filterOfRule(rule, find)), sources };
}

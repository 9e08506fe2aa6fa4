/**
 * The results of live queries over a state that is to replace the present one. A result of few steps is read by
 * itself. The others of a collection share one scan: thousands of clients may each have a filter that no index serves.
 */
import { atOnce, type Steps } from '../../environment/turns.ts';
import type { DocumentReader } from '../indexes/document-reader.ts';
import { KeptIndex } from '../indexes/sorted-index.ts';
import { matching } from '../plans/matching.ts';
import { QueryIndex } from './query-index.ts';
import type { LiveQuery, Watched } from './result-change.ts';

/** The steps after which a result is left to the shared scan: they read some thousand documents. */
const usualOwnSteps = 8;

/**
 * @param definitions by key
 * @param next the state to come, which does not change meanwhile
 * @param read reads one result
 * @returns the results, by key
 */
export function* readSuccessors<Definition extends Watched, Query extends LiveQuery<unknown, unknown>>(
  definitions: ReadonlyMap<string, Definition>,
  next: DocumentReader,
  read: (definition: Definition, reader: DocumentReader) => Steps<Query>,
  ownSteps = usualOwnSteps,
): Steps<ReadonlyMap<string, Query>> {
  const successors = new Map<string, Query>();
  const unread = new QueryIndex<Query>();
  const scanned = new Set<string>();
  for (const [key, definition] of definitions) {
    const whole = yield* within(ownSteps, read(definition, next));
    const query = whole ?? atOnce(read(definition, emptied(next)));
    successors.set(key, query);
    if (whole !== undefined) continue;
    unread.add(query, definition.collection, definition.filter);
    scanned.add(definition.collection);
  }
  for (const collection of scanned)
    for (const documents of matching(next, collection, undefined)) {
      const changes = documents.map((after) => ({
        collection,
        id: after.id,
        before: undefined,
        after,
        evicted: false,
      }));
      for (const [query, concerning] of unread.concerned(changes)) query.apply(concerning);
      yield;
    }
  return successors;
}

/** Undefined if there are more steps than `most`. */
function* within<Result>(most: number, steps: Steps<Result>): Steps<Result | undefined> {
  for (let count = 0; count < most; count += 1) {
    const step = steps.next();
    yield;
    if (step.done) return step.value;
  }
  return undefined;
}

/** A state without documents. It has the same indexes, so that a result keeps only a window where it can. */
const emptied = (reader: DocumentReader): DocumentReader => ({
  get: () => undefined,
  all: () => [],
  collections: () => [],
  count: () => 0,
  index: (collection, path) => reader.index(collection, path) && new KeptIndex(),
  documentsWith: () => [],
  noteQuery: () => {},
});

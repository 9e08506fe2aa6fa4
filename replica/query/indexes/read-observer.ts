/**
 * Lets a caller learn what some work reads, through whichever reader: a view, a transaction or a live query. Reads are
 * synchronous, so the observer is set only while the work is on the stack, and no other work can meet it.
 */
import type { Selection } from '../filters/selection.ts';
import type { QueryNote } from './document-reader.ts';

export interface ReadObserver {
  /** Whether it wants to know the cost of a result that is in memory already. */
  readonly isExplained: boolean;
  /** One document is fetched or tested. */
  read(collection: string): void;
  query(how: 'index' | 'scan', note: QueryNote): void;
}

let observer: ReadObserver | undefined;

export const readObserver = (): ReadObserver | undefined => observer;

/** @param by undefined: nobody learns of these reads */
export function observed<Result>(by: ReadObserver | undefined, work: () => Result): Result {
  const outer = observer;
  observer = by;
  try {
    return work();
  } finally {
    observer = outer;
  }
}

/** The same selection, which tells the observer of each document that it tests. Use it at once. */
export function observedSelection(collection: string, selection: Selection): Selection {
  const by = observer;
  if (by === undefined) return selection;
  const isMatch: Selection['isMatch'] = (document) => {
    by.read(collection);
    return selection.isMatch(document);
  };
  return { ...selection, isMatch, onSifted: () => by.read(collection) };
}

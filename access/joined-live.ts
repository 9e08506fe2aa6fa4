/**
 * Live queries whose definition depends on other documents, because a filter or a rule follows references. The
 * definition has lists of ids that were read at one version. Live queries over the documents that they were read from
 * say when to read them again.
 * L63. After each transaction the result equals that of a fresh query, and the transaction is one event, also if it
 *      changes documents on both sides of a reference. All results have reached the new version before the first of
 *      them notifies (L12), so whoever hears of it first can look at all.
 */

import { limits } from '../common/limits.ts';
import type { Steps } from '../replica/environment/turns.ts';
import type { Filter } from '../replica/query/filters/filter.ts';
import type { LiveQueryDefinition } from '../replica/query/live/result-change.ts';
import type { StoredDocument } from '../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../replica/replica.ts';

/** The documents that a list of ids was read from. */
export interface ReadFrom {
  readonly collection: string;
  readonly filter: Filter | undefined;
}

/** The live query that watches these documents. Its filter may depend on other documents in turn (L71). */
export const watching = (source: ReadFrom): LiveQueryDefinition => ({
  ...source,
  order: [],
  first: undefined,
  most: limits.liveDocuments,
});

interface LiveQueries {
  live(definition: LiveQueryDefinition, next: () => void, ended: () => void): OpenLiveQuery;
}

const ignore = () => {};

/**
 * The documents of a source at the present version. This reads nothing, or little, if an open live query is equal to
 * its own, or differs only in its lists of ids (L71).
 */
export function watchedDocuments(replica: LiveQueries, source: ReadFrom): readonly StoredDocument[] {
  using live = replica.live(watching(source), ignore, ignore);
  return [...live.first().change.after];
}

/** Keeps a prepared live result open. */
export type Keep = (prepared: Disposable) => void;

/** Prepares several live results. They stay open until the returned object is disposed of, or until a step throws. */
export function* preparedTogether(prepare: (keep: Keep) => Steps<void>): Steps<Disposable> {
  const all: Disposable[] = [];
  const dispose = () => {
    for (const prepared of all) prepared[Symbol.dispose]();
  };
  try {
    yield* prepare((prepared) => all.push(prepared));
  } catch (error) {
    dispose();
    throw error;
  }
  return { [Symbol.dispose]: dispose };
}

/** A filter as of one version. */
export interface JoinedFilter {
  readonly filter: Filter | undefined;
  readonly sources: readonly ReadFrom[];
}

/** A definition as of one version. */
export interface JoinedDefinition<Definition> {
  readonly definition: Definition;
  readonly sources: readonly ReadFrom[];
}

export interface JoinedOptions<Definition, Change> {
  /**
   * Reads the definition at the present version.
   * @throws {BadUserInputError} too many documents match behind a reference
   */
  readonly read: () => JoinedDefinition<Definition>;
  readonly open: (definition: Definition, notify: () => void) => OpenLiveQuery<Change>;
  /** Watches the documents that the definition was read from. */
  readonly watch: (definition: LiveQueryDefinition, notify: () => void) => OpenLiveQuery;
  readonly next: (event: LiveEvent<Change>) => void;
  /** The definition cannot be read any more. */
  readonly ended: (error: Error) => void;
}

/** A change from one result to another. */
interface Following {
  readonly before: unknown;
  readonly after: unknown;
}

interface Source {
  readonly live: OpenLiveQuery;
  /** The last event that the definition takes into account. */
  readonly seen: LiveEvent;
}

export class JoinedLiveQuery<Definition, Change extends Following> implements OpenLiveQuery<Change> {
  readonly #options: JoinedOptions<Definition, Change>;
  #sources: readonly Source[];
  #live: OpenLiveQuery<Change>;
  #last: LiveEvent<Change>;
  #isClosed = false;

  /** @throws {BadUserInputError} */
  constructor(options: JoinedOptions<Definition, Change>) {
    this.#options = options;
    ({ sources: this.#sources, live: this.#live } = this.#open());
    this.#last = this.#live.first();
  }

  /** The lists of ids at the version of a token are not known, so the first event is the whole result. */
  first(): LiveEvent<Change> {
    this.#refresh();
    return this.#live.first();
  }

  since(missed: LiveEvent<Change>): LiveEvent<Change> | undefined {
    this.#refresh();
    return this.#live.since(missed);
  }

  preferAsBase(): void {
    for (const { live } of this.#sources) live.preferAsBase();
    this.#live.preferAsBase();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const { live } of this.#sources) live[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  #open(): { readonly sources: readonly Source[]; readonly live: OpenLiveQuery<Change> } {
    const { read, open, watch } = this.#options;
    const { definition, sources } = read();
    const changed = () => this.#changed();
    // First, as it may be refused: nothing else must then stay open.
    const live = open(definition, changed);
    const opened = sources.map((source) => {
      const watched = watch(watching(source), changed);
      return { live: watched, seen: watched.first() };
    });
    return { sources: opened, live };
  }

  #changed(): void {
    if (this.#isClosed) return;
    try {
      const event = this.since(afterEvent(this.#last));
      if (event === undefined) return;
      this.#last = event;
      this.#options.next(event);
    } catch (error) {
      this[Symbol.dispose]();
      this.#options.ended(error instanceof Error ? error : new Error(String(error)));
    }
  }

  /** Reads the definition again if one of the documents changed that it was read from. */
  #refresh(): void {
    if (!this.#sources.some(({ live, seen }) => live.since(afterEvent(seen)) !== undefined)) return;
    const former = [...this.#sources.map(({ live }) => live), this.#live];
    this.preferAsBase();
    ({ sources: this.#sources, live: this.#live } = this.#open());
    // Only now, as equal queries share one result while somebody reads it.
    for (const live of former) live[Symbol.dispose]();
    // They do not notify any more: whoever caused this sees the present result, and the next change is one from there.
    this.#last = this.#live.first();
  }
}

/** Stands for a missed event whose reader had the result after the given one. */
export const afterEvent = <Change extends Following>(event: LiveEvent<Change>): LiveEvent<Change> => ({
  ...event,
  change: { ...event.change, before: event.change.after },
  writes: { after: event.writes.upTo, upTo: event.writes.upTo },
});

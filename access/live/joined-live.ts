/**
 * Live queries that depend on other documents, because their filter or rule follows references. Each such condition is
 * replaced by a list of ids, read at one version. Inner live queries on the referenced documents report when a list
 * must be read again. So a user who loses a right through another document loses the documents that it showed (A12).
 *
 * After each transaction the result equals that of a fresh query. A transaction is one event, even if it changes
 * documents on both sides of a reference. All results reach the new version before any of them notifies, so the first
 * listener can read them all.
 */

import { asError } from '../../common/as-error.ts';
import { BadUserInputError, PayloadTooLargeError } from '../../common/errors.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import type { Filter, Predicate } from '../../replica/query/filters/filter.ts';
import type { LiveQueryDefinition } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { LiveEvent, OpenLiveQuery } from '../../replica/replica.ts';
import { equalValues } from '../../replica/values/value.ts';
import type { ReadFrom } from '../rule-filter.ts';

/** The live query that watches these documents. Its filter may depend on other documents in turn. */
export const watching = (source: ReadFrom): LiveQueryDefinition => ({
  ...source,
  order: [],
  first: undefined,
  most: liveLimits.liveDocuments,
});

/**
 * Returns the documents of a source. All calls for one definition read one version.
 * @param idsOf all that the caller takes from a document; by default it may take anything
 */
export type Find = (
  source: ReadFrom,
  idsOf?: (document: StoredDocument) => readonly string[],
) => readonly StoredDocument[];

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
  /** @throws {BadUserInputError} too many documents match behind a reference */
  readonly read: (find: Find) => Definition;
  readonly open: (definition: Definition, notify: (event: Tokened) => void) => OpenLiveQuery<Change>;
  /** Watches the documents that the definition was read from. */
  readonly watch: (definition: LiveQueryDefinition, notify: (event: Tokened) => void) => OpenLiveQuery;
  readonly next: (event: LiveEvent<Change>) => void;
  /** The definition cannot be read any more. */
  readonly ended: (error: Error) => void;
  /** Tells which documents the reader sees at present, for the reasons why documents left. @see OpenLiveQuery.since */
  readonly judge?: () => Predicate;
}

type Tokened = Pick<LiveEvent, 'token'>;

/** A change from one result to another. */
export interface Following {
  readonly before: unknown;
  readonly after: unknown;
}

interface Source {
  readonly live: OpenLiveQuery;
  readonly idsOf: Parameters<Find>[1];
  /** Stands for all after the last event that the definition takes into account. */
  unseen: LiveEvent;
}

const ignore = () => {};

export class JoinedLiveQuery<Definition, Change extends Following> implements OpenLiveQuery<Change> {
  readonly #options: JoinedOptions<Definition, Change>;
  #sources: readonly Source[];
  #live: OpenLiveQuery<Change>;
  #last: LiveEvent<Change>;
  /** Replaced in this turn. They stay open until one has notified: another reader may have looked before that. */
  #replaced: readonly Disposable[] = [];
  #isClosed = false;

  /** @throws {BadUserInputError} */
  constructor(options: JoinedOptions<Definition, Change>) {
    this.#options = options;
    ({ sources: this.#sources, live: this.#live } = this.#open());
    this.#last = this.#live.first();
  }

  first(after?: string): LiveEvent<Change> {
    this.#refresh();
    const whole = this.#live.first();
    const former = after === undefined ? undefined : this.#resumed(after);
    if (after === undefined || former === undefined) return whole;
    return this.since({ ...former, token: after }) ?? this.#live.first(whole.token);
  }

  since(missed: LiveEvent<Change>): LiveEvent<Change> | undefined {
    this.#refresh();
    return this.#live.since(missed, this.#options.judge?.());
  }

  preferAsBase(): void {
    for (const { live } of this.#sources) live.preferAsBase();
    this.#live.preferAsBase();
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    this.#closeReplaced();
    for (const { live } of this.#sources) live[Symbol.dispose]();
    this.#live[Symbol.dispose]();
  }

  /**
   * Opens the query with the current lists of ids. That is cheap if an open live query is equal, or differs only in
   * these lists.
   */
  #open(): { readonly sources: readonly Source[]; readonly live: OpenLiveQuery<Change> } {
    const { read, open, watch } = this.#options;
    const changed = (event: Tokened) => this.#changed(event);
    const sources: Source[] = [];
    const find: Find = (source, idsOf) => {
      const live = watch(watching(source), changed);
      const seen = live.first();
      sources.push({ live, idsOf, unseen: afterEvent(seen) });
      return [...seen.change.after];
    };
    try {
      return { sources, live: open(read(find), changed) };
    } catch (error) {
      for (const { live } of sources) live[Symbol.dispose]();
      throw error;
    }
  }

  /**
   * Returns an event whose `before` is the result at a token's version, or undefined if that result is unknown. Each
   * inner query resumes by itself (L36), which gives the lists of ids at that version. The outer query then resumes
   * with these lists.
   */
  #resumed(after: string): LiveEvent<Change> | undefined {
    const { read, open, watch } = this.#options;
    let isKnown = true;
    const find: Find = (source) => {
      if (!isKnown) return [];
      using live = watch(watching(source), ignore);
      const { initial, change } = live.first(after);
      isKnown = !initial;
      return [...change.before];
    };
    this.preferAsBase();
    try {
      const definition = read(find);
      if (!isKnown) return undefined;
      using live = open(definition, ignore);
      const event = live.first(after);
      return event.initial ? undefined : event;
    } catch (error) {
      if (error instanceof PayloadTooLargeError || error instanceof BadUserInputError) return undefined;
      throw error;
    }
  }

  #changed({ token }: Tokened): void {
    if (this.#isClosed) return;
    try {
      const event = this.since({ ...afterEvent(this.#last), token });
      if (this.#replaced.length > 0) this.#last = { ...this.#live.first(), writes: this.#last.writes };
      this.#closeReplaced();
      if (event === undefined) return;
      this.#last = event;
      this.#options.next(event);
    } catch (error) {
      this[Symbol.dispose]();
      this.#options.ended(asError(error));
    }
  }

  /** Reads the definition again if the documents changed that it was read from. */
  #refresh(): void {
    if (this.#isClosed || this.#sources.every(catchesUp)) return;
    const former = [...this.#sources.map(({ live }) => live), this.#live];
    this.preferAsBase();
    ({ sources: this.#sources, live: this.#live } = this.#open());
    this.#replaced = [...this.#replaced, ...former];
  }

  #closeReplaced(): void {
    for (const live of this.#replaced) live[Symbol.dispose]();
    this.#replaced = [];
  }
}

/** Takes the changes of a source into account. @returns false if they may give other ids, and were not taken */
function catchesUp(source: Source): boolean {
  const { live, idsOf, unseen } = source;
  const event = live.since(unseen);
  if (event === undefined) return true;
  const { before, inserted, removed, updated } = event.change;
  if (idsOf === undefined || inserted.length + removed.length > 0) return false;
  // In the order of `_id`, no document moves.
  const isSame = updated.every(({ index, document }) =>
    equalValues(idsOf(before.at(index) ?? document), idsOf(document)),
  );
  if (isSame) source.unseen = afterEvent(event);
  return isSame;
}

/** Stands for a missed event whose reader had the result after the given one. */
export const afterEvent = <Change extends Following>(event: LiveEvent<Change>): LiveEvent<Change> => ({
  initial: event.initial,
  change: { ...event.change, before: event.change.after },
  token: event.token,
  writes: { after: event.writes.upTo, upTo: event.writes.upTo },
});

/** An event of a shared query, with the writes since the reader's own last event. */
export const following = <Change>(last: LiveEvent<Change>, told: LiveEvent<Change>): LiveEvent<Change> =>
  told.writes.after === last.writes.upTo
    ? told
    : { ...told, writes: { after: last.writes.upTo, upTo: told.writes.upTo } };

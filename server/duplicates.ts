/**
 * Each start looks for documents that share the values of a unique key, and names them in the log. They are from a
 * time, or a replica, without the key. The check only reads, so it is right whatever the definitions were. A linked
 * site also watches for new duplicates. Each replica lists those that are not settled yet.
 */
import { documentLimits } from '../common/limits/documents.ts';
import { deciderLimits, uniqueLimits } from '../common/limits/unique-values.ts';
import type { Logger } from '../common/logger.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { namesOf, type UniqueKey, uniqueKeysOf } from '../definitions/unique-keys.ts';
import type { Timers } from '../replica/environment/timers.ts';
import type { Key } from '../replica/query/filters/key-set.ts';
import type { DocumentReader } from '../replica/query/indexes/document-reader.ts';
import type { DocumentChange } from '../replica/query/live/result-change.ts';
import type { Replica } from '../replica/replica.ts';
import { equalValues } from '../replica/values/value.ts';
import { KeyIndex, shapeFor } from '../resolvers/constraints/key-index.ts';
import { heldValues, idOfValues, type KeyValues } from '../resolvers/constraints/key-values.ts';
import type { Duplicate } from '../resolvers/link-status.ts';
import { watch } from './deciders/records.ts';
import { Alarm, wait } from './jobs/waiting.ts';

export interface DuplicatesOptions {
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly logger: Logger;
  readonly timers: Timers;
  readonly isLinked: boolean;
  /** Aborts when the replica closes. */
  readonly signal: AbortSignal;
}

/** Entries of an index that are compared in one turn: a millisecond or two. */
const entriesAtOnce = 1_000;

/** How often the check asks whether an index is whole. */
const pollMilliseconds = 250;

interface Shared {
  readonly key: UniqueKey;
  readonly values: KeyValues;
}

export class Duplicates {
  readonly #options: DuplicatesOptions;
  readonly #keys: readonly UniqueKey[];
  /** By the id of their values. */
  readonly #known = new Map<string, Shared>();
  /** Values that documents have got since the last look. */
  readonly #given: Shared[] = [];
  readonly #unsearched: Set<UniqueKey>;
  /** The keys with duplicates for which the list had no room. */
  readonly #unlisted = new Set<UniqueKey>();

  constructor(options: DuplicatesOptions) {
    this.#options = options;
    this.#keys = options.definitions.collections.flatMap(uniqueKeysOf);
    this.#unsearched = new Set(this.#keys);
  }

  list(): readonly Duplicate[] {
    if (this.#known.size === 0) return [];
    using view = this.#options.replica.read();
    return [...this.#known].flatMap(([id, shared]) => {
      const ids = holdersOf(view, shared);
      if (ids && ids.length > 1) return { collection: shared.key.collection, fields: namesOf(shared.key), ids };
      if (ids) this.#known.delete(id);
      return [];
    });
  }

  /** Runs until the replica closes. */
  async run(): Promise<void> {
    const { replica, timers, isLinked, signal } = this.#options;
    const alarm = new Alarm(timers, signal);
    using _ = watch(replica, isLinked ? this.#keys.map(({ collection }) => collection) : [], (changes) => {
      for (const key of this.#keys) this.#note(key, changes);
      if (this.#given.length > 0) alarm.ring();
    });
    while (!signal.aborted && this.#keys.length > 0) {
      if (this.#unlisted.size > 0 && this.list().length === 0)
        for (const key of this.#unlisted) this.#unsearched.add(key);
      for (const key of this.#unsearched) await this.#search(key);
      while (this.#given.length > 0 && !signal.aborted) {
        this.#check(this.#given.splice(-entriesAtOnce));
        await replica.turns.pause('background');
      }
      if (!isLinked && this.#unlisted.size === 0) return;
      await alarm.wait(deciderLimits.lookMilliseconds);
    }
  }

  #note(key: UniqueKey, changes: readonly DocumentChange[] | undefined): void {
    if (changes === undefined || this.#given.length > documentLimits.transactionDocuments) this.#unsearched.add(key);
    else
      for (const { collection, before, after } of changes) {
        const values = collection === key.collection ? heldValues(key.fields, after) : undefined;
        if (values && !equalValues(values, heldValues(key.fields, before))) this.#given.push({ key, values });
      }
  }

  #check(given: readonly Shared[]): void {
    const { replica, logger } = this.#options;
    using view = replica.read();
    for (const shared of given) {
      const ids = holdersOf(view, shared);
      if (ids === undefined) this.#unsearched.add(shared.key);
      if (ids === undefined || ids.length < 2 || !this.#add(shared)) continue;
      const [{ collection }, fields] = [shared.key, namesOf(shared.key)];
      const problem = `${fields.join(' and ')} of ${collection} must be unique, but two sites gave the same value`;
      logger.warn({ collection, fields, ids }, `${problem}: change or remove one of the documents`);
    }
  }

  /** @returns whether the list has grown */
  #add(shared: Shared): boolean {
    const { size } = this.#known;
    if (size < uniqueLimits.duplicatesListed) this.#known.set(idOfValues(shared.key, shared.values), shared);
    else this.#unlisted.add(shared.key);
    return this.#known.size > size;
  }

  async #search(key: UniqueKey): Promise<void> {
    const { replica, logger, timers, signal } = this.#options;
    this.#unsearched.delete(key);
    this.#unlisted.delete(key);
    const search = new DuplicateSearch(key, (values) => this.#add({ key, values }));
    while (!search.isDone) {
      if (signal.aborted) return;
      if (search.step(replica)) await replica.turns.pause('background');
      else await wait(timers, pollMilliseconds, signal);
    }
    const { values, examples } = search;
    if (values === 0) return;
    const [{ collection }, fields] = [key, namesOf(key)];
    const problem = `${fields.join(' and ')} of ${collection} must be unique, but stored documents share ${values === 1 ? 'a value' : `${values} values`}`;
    logger.warn({ collection, fields, values, ids: examples }, `${problem}: change or remove all but one of each`);
  }
}

/** The first documents that have the values; undefined if the index is not whole. */
function holdersOf(reader: DocumentReader, { key, values }: Shared): readonly string[] | undefined {
  const shape = shapeFor(reader, key);
  const entries = reader.index(key.collection, shape.path);
  if (entries === undefined) return undefined;
  const ids: string[] = [];
  for (const id of new KeyIndex(shape, entries).idsWith(values))
    if (ids.push(id) === uniqueLimits.duplicatesNamed) break;
  return ids;
}

/** Walks the index of a key. It keeps its place by values, so it needs no view that lasts. */
class DuplicateSearch {
  readonly #key: UniqueKey;
  readonly #tell: (values: KeyValues) => void;
  #last: readonly Key[] | undefined;
  isDone = false;
  /** The number of values that several documents have. */
  values = 0;
  /** The ids of some documents, for some of these values. */
  readonly examples: (readonly string[])[] = [];

  constructor(key: UniqueKey, tell: (values: KeyValues) => void) {
    this.#tell = tell;
    this.#key = key;
  }

  /** @returns false if the index is not whole */
  step(replica: Replica): boolean {
    using view = replica.read();
    const shape = shapeFor(view, this.#key);
    const entries = view.index(this.#key.collection, shape.path);
    if (entries === undefined) return false;
    const index = new KeyIndex(shape, entries);
    let place = this.#last === undefined ? 0 : index.placeAfter(this.#last);
    for (let work = 0; work < entriesAtOnce && place < entries.length; work += 1) {
      const values = index.valuesAt(place, this.#key.fields.length);
      const isShared = index.hasAt(place + 1, values);
      const end = isShared ? index.placeAfter(values) : place + 1;
      if (isShared && values.every((value) => value !== undefined && value !== null))
        this.#found(values, entries.ids(place, Math.min(end, place + uniqueLimits.duplicatesNamed)));
      [this.#last, place] = [values, end];
    }
    this.isDone = place >= entries.length;
    return true;
  }

  #found(values: KeyValues, ids: Iterable<string>): void {
    this.#tell(values);
    this.values += 1;
    if (this.examples.length < uniqueLimits.duplicatesNamed) this.examples.push([...ids]);
  }
}

/**
 * C23. Each start looks for documents that share the values of a unique key, and names them in the log. They are from a
 *      time, or a replica, without the key. The check only reads, so it is right whatever the definitions were.
 */
import { limits } from '../common/limits.ts';
import type { Logger } from '../common/logger.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { namesOf, type UniqueKey, uniqueKeysOf } from '../definitions/unique-keys.ts';
import { pause, type Timers } from '../replica/environment/timers.ts';
import type { Key } from '../replica/query/filters/key-set.ts';
import type { Replica } from '../replica/replica.ts';
import { KeyIndex, shapeFor } from '../resolvers/constraints/key-index.ts';

export interface DuplicatesOptions {
  readonly replica: Replica;
  readonly definitions: Definitions;
  readonly logger: Logger;
  readonly timers: Timers;
  /** Whether the replica is closed, or closing. */
  readonly isOver: () => boolean;
}

/** Entries of an index that are compared in one turn: a millisecond or two. */
const entriesAtOnce = 1_000;

/** How often the check asks whether an index is whole. */
const pollMilliseconds = 250;

export async function reportDuplicates(options: DuplicatesOptions): Promise<void> {
  const { replica, definitions, logger, timers, isOver } = options;
  for (const key of definitions.collections.flatMap(uniqueKeysOf)) {
    const search = new DuplicateSearch(key);
    while (!search.isDone) {
      if (isOver()) return;
      if (search.step(replica)) await replica.turns.pause('background');
      else await pause(timers, pollMilliseconds);
    }
    const { values, examples } = search;
    if (values === 0) continue;
    const [{ collection }, fields] = [key, namesOf(key)];
    const problem = `${fields.join(' and ')} of ${collection} must be unique, but stored documents share ${values === 1 ? 'a value' : `${values} values`}`;
    logger.warn({ collection, fields, values, ids: examples }, `${problem}: change or remove all but one of each`);
  }
}

/** Walks the index of a key. It keeps its place by values, so it needs no view that lasts. */
class DuplicateSearch {
  readonly #key: UniqueKey;
  #last: readonly Key[] | undefined;
  isDone = false;
  /** The number of values that several documents have. */
  values = 0;
  /** The ids of some documents, for some of these values. */
  readonly examples: (readonly string[])[] = [];

  constructor(key: UniqueKey) {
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
      if (isShared && values.every((value) => (value ?? null) !== null))
        this.#found(entries.ids(place, Math.min(end, place + limits.duplicatesNamed)));
      [this.#last, place] = [values, end];
    }
    this.isDone = place >= entries.length;
    return true;
  }

  #found(ids: Iterable<string>): void {
    this.values += 1;
    if (this.examples.length < limits.duplicatesNamed) this.examples.push([...ids]);
  }
}

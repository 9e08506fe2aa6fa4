/** Finds for which part of an event an execution makes a read (L64): a document of the result, or the rest. */
import type { Read } from '../access/live/recording-reader.ts';
import { type Slot, slots } from '../access/live/watched-reads.ts';
import type { ResultChange } from '../replica/query/live/result-change.ts';
import type { ResponsePath } from './recording.ts';
import type { ListSelection } from './selection.ts';

/** No `_id` is empty. */
export const rest = '';

export interface Place {
  /** An `_id`, or `rest`. */
  readonly name: string;
  readonly slot: Slot;
}

type Reads = ReadonlyMap<string, Read>;
export type ReadsAt = readonly [Place, Reads];

const nothingRead: Reads = new Map();

/** Reads that begin to be watched in one step: some milliseconds. */
const readsAtOnce = 512;

export class EventPlaces {
  readonly #asked = { inNodes: new Map<string, Place>(), inChanges: new Map<string, Place>() };

  /** Equal places are one object. */
  at(path: ResponsePath | undefined, list: ListSelection | undefined, change: ResultChange): Place {
    const place = placeAt(path, list, change);
    const known = this.#asked[place.slot].get(place.name) ?? place;
    this.#asked[place.slot].set(place.name, known);
    return known;
  }

  /** Iterate after the execution. @param listed the ids whose former reads end, even if nothing was read for them */
  *inBatches(reads: Iterable<ReadsAt>, listed: readonly string[]): Generator<readonly ReadsAt[]> {
    let [batch, size]: [ReadsAt[], number] = [[], 0];
    for (const entries of [reads, this.#unread([rest, ...listed])])
      for (const entry of entries) {
        if (size >= readsAtOnce) {
          yield batch;
          [batch, size] = [[], 0];
        }
        batch.push(entry);
        size += Math.max(1, entry[1].size);
      }
    yield batch;
  }

  *#unread(names: readonly string[]): Generator<ReadsAt> {
    for (const name of names)
      for (const slot of slots) if (!this.#asked[slot].has(name)) yield [{ name, slot }, nothingRead];
  }
}

/** The path of a field within a document begins with the root field, a list of the event, and an index. */
function placeAt(path: ResponsePath | undefined, list: ListSelection | undefined, change: ResultChange): Place {
  let item = path;
  while (item?.prev?.prev?.prev !== undefined) item = item.prev;
  const key = item?.prev?.prev && item.prev.key;
  const field = list?.fields.find(({ alias, name }) => (alias ?? name).value === key)?.name.value;
  const index = Number(item?.key);
  if (field === 'inserted' || field === 'updated')
    return { name: change[field][index]?.document.id ?? rest, slot: 'inChanges' };
  return { name: (field === 'nodes' && change.after.at(index)?.id) || rest, slot: 'inNodes' };
}

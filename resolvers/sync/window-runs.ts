/** Each device reads its own windows. Those that find the same versions of documents share the encoded rows. */
import { LRUCache } from 'lru-cache';
import { loadLimits } from '../../common/limits/loads.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { sizeOfDocument } from '../../replica/crdt/memory.ts';
import { mapped, type Steps } from '../../replica/environment/turns.ts';
import { judgedAtOnce } from '../../replica/query/past/timeline.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { type Run, runsOf } from './row-runs.ts';
import { placedRow } from './unsent-rows.ts';

interface WindowRuns {
  readonly definition: CollectionDefinition;
  readonly documents: readonly StoredDocument[];
  readonly runs: readonly Run[];
}

const keptOf = memoized((_keys: object) => new LRUCache<string, WindowRuns>({ maxSize: loadLimits.keptWindowBytes }));

/** @param keys stand for the replica @returns undefined if the documents take too much memory */
export function* windowRuns(
  keys: object,
  definition: CollectionDefinition,
  documents: readonly StoredDocument[],
): Steps<readonly Run[] | undefined> {
  const name = JSON.stringify([definition.name, documents.length, documents[0]?.id, documents.at(-1)?.id]);
  const known = keptOf(keys).get(name);
  const isSame = ({ id, state }: StoredDocument, place: number) =>
    id === documents[place]?.id && state === documents[place].state;
  if (known?.definition === definition && known.documents.every(isSame)) return known.runs;
  const sizes = yield* mapped(documents, ({ state }) => sizeOfDocument(state).memoryBytes);
  // The rows take about as much again.
  const size = Math.ceil(sizes.reduce((sum, bytes) => sum + 2 * bytes, 1_000));
  if (size > loadLimits.keptWindowBytes / 4) return undefined;
  const runs = runsOf(yield* mapped(documents, (document) => placedRow(document, definition, 0), judgedAtOnce));
  keptOf(keys).set(name, { definition, documents, runs }, { size });
  return runs;
}

/**
 * If a request ran at a spoke and elsewhere, the hub keeps the run that arrived first. The spoke's later writes
 * name the entries of its own run, which the hub never gets. So the hub notes which transaction stands for that run.
 *
 * Known limit: if the first run enters the log after the hub has checked the spoke's run, but before it appends it, the
 * log voids the spoke's run, and there is no note. An edit of that run's value then conflicts with the first run's.
 */
import { type DocumentName, type DocumentOperations, type DotName, keyOf } from '../../crdt/delta.ts';
import { sha1 } from '../../log/sealed.ts';
import type { StateReader } from '../records.ts';
import { notesIn, noting } from './notes.ts';

export const secondRunsCollection = '__secondRuns';

/** Two transactions of one request. */
export interface Runs {
  readonly first: DotName;
  readonly second: DotName;
}

const recordOf = (spoke: string, document: DocumentName): DocumentName => ({
  collection: secondRunsCollection,
  id: sha1(`${spoke} ${keyOf(document)}`),
});

export function noteOfRuns(
  states: StateReader,
  spoke: string,
  document: DocumentName,
  { first, second }: Runs,
  now: number,
): DocumentOperations {
  const record = recordOf(spoke, document);
  const note = [`${second.origin} ${second.number}`, [first.origin, first.number]] as const;
  return noting(record, states.state(record.collection, record.id), [note], now);
}

/** The requests whose second run, at this spoke, wrote to a document. */
export function runsOn(states: StateReader, spoke: string, document: DocumentName): readonly Runs[] {
  const { collection, id } = recordOf(spoke, document);
  return notesIn(states.state(collection, id)).map(({ stamp, values: [origin, number] }) => ({
    first: { origin: String(origin), number: Number(number) },
    second: stamp,
  }));
}

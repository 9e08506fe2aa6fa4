/**
 * A hub remembers the values by which a document was in a scope. A spoke that was away may have written to the
 * document before it heard that the document had left.
 */
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { decodeDocument, encodeDocument } from '../codec/document-codec.ts';
import { type DocumentName, type DocumentOperations, keyOf, type WireOperation } from '../crdt/delta.ts';
import { documentExists, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Steps } from '../environment/turns.ts';
import { sha1 } from '../log/sealed.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import type { HubCollections } from '../sites.ts';
import { overlaps, type Path } from '../values/keypath.ts';
import { assigning, type StateReader, withFields, withValuesAt } from './records.ts';

export const departuresCollection = '__departures';

export interface DepartureNote {
  readonly key: string;
  readonly stamp: Stamp;
  /** By the hub's clock: the stamp may have the time of a spoke. */
  readonly atMilliseconds: number;
  readonly content: string;
}

export interface Transition {
  readonly former: DocumentState | undefined;
  readonly state: DocumentState | undefined;
}

const barPrefix = 'barred ';
const keyDigits = 16;

export const departuresRecordOf = (document: DocumentName): DocumentName => ({
  collection: departuresCollection,
  id: sha1(keyOf(document)),
});

export const notesIn = (record: DocumentState | undefined): readonly DepartureNote[] =>
  [...(record?.root.map ?? [])].flatMap(([key, { registers }]) =>
    registers.flatMap(({ stamp, value }) =>
      Array.isArray(value) ? [{ key, stamp, atMilliseconds: Number(value[0]), content: String(value[1]) }] : [],
    ),
  );

export const notesOn = (states: StateReader, document: DocumentName): readonly DepartureNote[] =>
  notesIn(states.state(departuresCollection, departuresRecordOf(document).id));

/** The tested fields of the document as they once were; undefined if the note is a bar. */
export const formerFieldsIn = ({ key, content }: DepartureNote): DocumentState | undefined =>
  key.startsWith(barPrefix) ? undefined : decodeDocument(Buffer.from(content, 'base64'));

export const isBarOf = (spoke: string, { key }: DepartureNote): boolean => key === barPrefix + spoke;

/**
 * Bars a spoke from a document after its creation of the same id was refused. Otherwise the hub would apply the spoke's
 * later edits to its own, different document.
 */
export const barring = (document: DocumentName, spoke: string, now: number): DocumentOperations => ({
  ...departuresRecordOf(document),
  operations: assigning([[barPrefix + spoke, [Math.floor(now), '']]]),
});

/** What a transaction at a hub writes besides its own operations. */
export function* departuresOf<Written extends DocumentOperations>(
  { testedPaths }: HubCollections,
  implied: ImpliedValues,
  states: StateReader,
  written: readonly Written[],
  transitionOf: (document: Written) => Transition,
  now: number,
): Steps<readonly DocumentOperations[]> {
  const records: DocumentOperations[] = [];
  let characters = 0;
  for (const touched of written) {
    const paths = testedPaths.get(touched.collection);
    if (!paths?.some((tested) => touched.operations.some(({ path }) => overlaps(tested, path)))) continue;
    const { former, state } = transitionOf(touched);
    if (!documentExists(former)) continue;
    yield;
    // The new values count too: a concurrent write may hide them without having seen them.
    const contents = [former, state]
      .flatMap((one) => implied.document(touched.collection, touched.id, one) ?? [])
      .map((document) => testedFieldsOf(document.state, paths));
    if (contents[0] === contents[1]) continue;
    characters += contents.join('').length;
    if (characters > siteLimits.departureCharacters) break;
    const notes = contents.map((content) => [sha1(content).slice(0, keyDigits), [Math.floor(now), content]] as const);
    records.push({
      ...departuresRecordOf(touched),
      operations: [...makingRoom(notesOn(states, touched)), ...assigning(notes)],
    });
  }
  return records;
}

export function testedFieldsOf(state: DocumentState, paths: readonly Path[]): string {
  const fields = paths.flatMap((path) => {
    const value = valueAt(state, path);
    return value === undefined ? [] : [[path, value] as const];
  });
  const empty = withFields(undefined, []);
  return Buffer.from(encodeDocument(withValuesAt(empty, fields) ?? empty)).toString('base64');
}

const makingRoom = (notes: readonly DepartureNote[]): readonly WireOperation[] =>
  notes
    .filter(({ key }) => !key.startsWith(barPrefix))
    .sort((a, b) => b.atMilliseconds - a.atMilliseconds)
    .slice(siteLimits.departureNotes)
    .map(({ key }) => ({ kind: 'remove', path: [key], floors: [] }));

/**
 * S60. A hub records each request with an idempotency key that writes to a shared collection. The log forgets a
 * key after a day, but a record stays while an absent spoke may bring the same request. Spokes get the records that
 * concern their scope, so they answer a retry instead of running it.
 */
import { requestRecordLimits } from '../../../common/limits/transactions.ts';
import { ByteReader } from '../../codec/byte-reader.ts';
import { ByteWriter } from '../../codec/byte-writer.ts';
import { decodeDocument } from '../../codec/document-codec.ts';
import { type KeyedTransaction, readIdempotency, writeIdempotency } from '../../codec/idempotency-codec.ts';
import { StringTable } from '../../codec/strings.ts';
import { timeAt } from '../../crdt/clock.ts';
import { type DocumentName, type DocumentOperations, type Idempotency, keyOf } from '../../crdt/delta.ts';
import { documentValue, valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Time } from '../../crdt/version.ts';
import type { Steps } from '../../environment/turns.ts';
import { spokeOf } from '../../names/spoke-names.ts';
import type { ImpliedValues } from '../../query/implied-values.ts';
import type { StoredDocument } from '../../query/stored-document.ts';
import type { HubCollections, SharedCollection } from '../../sites.ts';
import { isSystemCollection } from '../../values/collections.ts';
import type { ValueObject } from '../../values/value.ts';
import { type Transition, testedFieldsOf } from '../departures.ts';
import type { StateReader } from '../records.ts';
import { notesIn, noting } from './notes.ts';

/** At a hub. The `_id` of a record is its idempotency key. */
export const requestRecordsCollection = '__requests';
/** At a spoke: what it gets of those records. */
export const hubRequestsCollection = '__hubRequests';
/** The document of either collection that says up to which time records were dropped. */
export const horizonId = 'horizon';

/**
 * Decides which scopes had a document. `versions` has the fields that filters test, before and after the request.
 * Without them, the place stands for any document of its collection, and has no id.
 */
type Place = readonly [collection: string, id: string, versions: readonly string[] | null];

export interface Recording {
  readonly collections: HubCollections;
  readonly implied: ImpliedValues;
  readonly now: number;
  transitionOf(document: DocumentName): Transition;
}

/** @returns nothing if the request writes to no collection that a spoke may have */
export function* recordOfRequest(
  recording: Recording,
  idempotency: Idempotency,
  written: readonly DocumentName[],
): Steps<readonly DocumentOperations[]> {
  const shared = written.filter(({ collection }) => recording.collections.sharedPaths.has(collection));
  if (shared.length === 0) return [];
  const returned = (idempotency.results ?? []).flatMap((result) => (result.kind === 'IDS' ? [] : result.documents));
  const writtenPlaces = yield* placesOf(recording, shared);
  const returnedPlaces = yield* placesOf(recording, returned);
  const values = [JSON.stringify({ request: encoded(idempotency), written: writtenPlaces, returned: returnedPlaces })];
  const record = { collection: requestRecordsCollection, id: idempotency.key };
  return [noting(record, undefined, [['request', values]], recording.now)];
}

function* placesOf(recording: Recording, documents: readonly DocumentName[]): Steps<readonly Place[]> {
  const places = new Map<string, Place>();
  let characters = 0;
  for (const document of documents) {
    const place = placeOf(recording, document);
    const text = JSON.stringify(place);
    if (!places.has(text)) characters += text.length;
    if (characters > requestRecordLimits.placeCharacters)
      return [...new Set(documents.map(({ collection }) => collection))].map((collection) => [collection, '', null]);
    places.set(text, place);
    if (document !== documents[0]) yield;
  }
  return [...places.values()];
}

function placeOf({ collections, implied, transitionOf }: Recording, document: DocumentName): Place {
  const { collection, id } = document;
  const paths = collections.sharedPaths.get(collection) ?? [];
  if (paths.length === 0) return [collection, '', null];
  const { former, state } = transitionOf(document);
  const versions = [former, state]
    .flatMap((one) => implied.document(collection, id, one) ?? [])
    .map((version) => testedFieldsOf(version.state, paths));
  return [collection, id, [...new Set(versions)]];
}

function encoded(idempotency: Idempotency): string {
  const writer = new ByteWriter(new StringTable('FIRST_USE'));
  writeIdempotency(writer, idempotency);
  return Buffer.from(writer.take()).toString('base64');
}

const decoded = (text: string): Idempotency =>
  readIdempotency(new ByteReader(Buffer.from(text, 'base64'), 'the record of a request', 0, 'FIRST_USE'));

interface RequestRecord {
  readonly counted: KeyedTransaction;
  readonly client: string | undefined;
  readonly written: readonly Place[];
  readonly returned: readonly Place[];
  readonly atMilliseconds: number;
}

function recordIn(state: DocumentState | undefined): RequestRecord | undefined {
  const [note] = notesIn(state);
  if (note === undefined) return undefined;
  // A record has the stamp of its transaction, until an erasure writes it anew.
  const { request, written, returned, writer = note.stamp } = JSON.parse(String(note.values[0]));
  const { origin, number, client } = writer;
  const counted = { ...decoded(request), origin, number };
  return { counted, client, written, returned, atMilliseconds: note.atMilliseconds };
}

/** The documents of which a record has values, and the time of those. */
export function documentsInRecord(state: DocumentState): readonly (DocumentName & { readonly time: Time })[] {
  const { written = [], returned = [], atMilliseconds = 0 } = recordIn(state) ?? {};
  const withValues = [...written, ...returned].filter(([, , versions]) => versions !== null);
  return withValues.map(([collection, id]) => ({ collection, id, time: timeAt(atMilliseconds) }));
}

/** The fields of a record without the values of some documents. It still keeps its request from counting twice. */
export function recordWithout(state: DocumentState, erased: readonly DocumentName[]): ValueObject {
  const record = recordIn(state);
  if (record === undefined) return {};
  const keys = new Set(erased.map(keyOf));
  const blanked = (place: Place): Place => {
    const [collection, id] = place;
    return keys.has(keyOf({ collection, id })) ? [collection, '', null] : place;
  };
  const { counted, client, written, returned, atMilliseconds } = record;
  const writer = { origin: counted.origin, number: counted.number, client };
  const content = { request: encoded(counted), written: written.map(blanked), returned: returned.map(blanked), writer };
  return { request: [atMilliseconds, JSON.stringify(content)] };
}

/** The request of a document in `__hubRequests`. Undefined for the horizon. */
export function hubRequestIn(state: DocumentState | undefined): Pick<RequestRecord, 'counted' | 'client'> | undefined {
  const { request, origin, number, client } = state ? documentValue(state) : {};
  if (typeof request !== 'string') return undefined;
  const counted = { ...decoded(request), origin: String(origin), number: Number(number) };
  return { counted, client: typeof client === 'string' ? client : undefined };
}

/** The transaction that a hub has committed for a key, as far as the records of this hub or spoke tell. */
export function recordedRequest(states: StateReader, key: string): KeyedTransaction | undefined {
  const record = recordIn(states.state(requestRecordsCollection, key));
  return (record ?? hubRequestIn(states.state(hubRequestsCollection, key)))?.counted;
}

/** Times of the hub in milliseconds; 0 if nothing was dropped. */
export interface Horizon {
  /** The records up to this time may be gone. */
  readonly droppedUntil: number;
  /** Those up to this time went for a limit, although an absent spoke still needed them. */
  readonly overdueUntil: number;
}

export function horizonIn(state: DocumentState | undefined): Horizon {
  const timeOf = (field: keyof Horizon) => Number((state && valueAt(state, [field])) ?? 0);
  return { droppedUntil: timeOf('droppedUntil'), overdueUntil: timeOf('overdueUntil') };
}

interface TestedScope {
  readonly spoke: string;
  get(collection: string): SharedCollection | undefined;
  hasNoted(document: DocumentName, noted: DocumentState): boolean;
}

/** What a scope gains, so that its spoke gets the records of the requests that wrote to it. */
export const requestsFor = (scope: TestedScope): SharedCollection => ({
  collection: hubRequestsCollection,
  filter: undefined,
  mayWrite: false,
  shadows: {
    collection: requestRecordsCollection,
    filter: { kind: 'and', filters: [] },
    fieldsOf: (record) => Object.entries(fieldsFor(scope, record)),
  },
});

function fieldsFor(scope: TestedScope, { id, state }: StoredDocument): ValueObject {
  if (id === horizonId) return { droppedUntil: horizonIn(state).droppedUntil };
  const record = recordIn(state);
  // A spoke has the keys of its own transactions in its log.
  if (record === undefined || spokeOf(record.counted.origin) === scope.spoke) return {};
  const { counted, client = null, written, returned } = record;
  if (written.every((place) => relationTo(scope, place) === 'outside')) return {};
  // The results name documents, so a spoke gets them only if all of those were in its scope.
  const isWithin = [...written, ...returned].every((place) => relationTo(scope, place) === 'inside');
  const request = encoded({ ...counted, results: isWithin ? counted.results : undefined });
  return { request, origin: counted.origin, number: counted.number, client };
}

function relationTo(scope: TestedScope, [collection, id, versions]: Place): 'inside' | 'outside' | 'unknown' {
  const shared = scope.get(collection);
  if (shared === undefined || isSystemCollection(collection)) return 'outside';
  if (shared.filter === undefined) return 'inside';
  if (versions === null) return 'unknown';
  const isMatch = (version: string) =>
    scope.hasNoted({ collection, id }, decodeDocument(Buffer.from(version, 'base64')));
  return versions.some(isMatch) ? 'inside' : 'outside';
}

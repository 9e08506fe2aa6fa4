/**
 * Finds and erases the copies of values in system documents: a spoke's backlog, refused writes, requests and dead
 * letters.
 */
import { putRecord } from '../../access/erasure.ts';
import { ownershipsOf, ownersOf } from '../../definitions/owners.ts';
import { memberAt } from '../../definitions/required.ts';
import { uniqueKeysOf } from '../../definitions/unique-keys.ts';
import { namedAttachments } from '../../replica/crdt/attachments.ts';
import { timeAt } from '../../replica/crdt/clock.ts';
import type { DocumentName, Intent, WireOperation } from '../../replica/crdt/delta.ts';
import type { Time } from '../../replica/crdt/version.ts';
import { isWhole, statesOf, type Tombstone, tombstoneAt } from '../../replica/erasure/tombstones.ts';
import { contentOf, keepOfRefused, type Written } from '../../replica/hub-records/refused-writes.ts';
import { withoutMembers } from '../../replica/query/members.ts';
import { type StoredDocument, storedDocument } from '../../replica/query/stored-document.ts';
import { backlogCollection, backlogDocument, HubRecords, withValuesAt } from '../../replica/sites/records.ts';
import {
  documentsInRecord,
  recordWithout,
  requestRecordsCollection,
} from '../../replica/sites/requests/request-records.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { refusedCollection } from '../../replica/values/collections.ts';
import { formatKeypath, readKeypath } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { idOfKey } from '../../resolvers/constraints/deciders.ts';
import { requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import { attachmentIdsIn } from '../../uploads/records/attachments.ts';
import { keyOfMinimums } from '../deciders/minimum-parts.ts';
import { writeEach } from '../deciders/records.ts';
import { lettersPrefix } from '../sinks/records.ts';
import { type ShownChange, shownPath } from '../sinks/shown-events.ts';
import { documentsOf, fieldsOf, type Site } from './records.ts';

/** What a version, an event or a copy says about a document. */
export interface Sighting extends DocumentName {
  readonly time: Time;
  /** Undefined if the sighting has only a part of the document, without an owner. */
  readonly owners: readonly DocumentName[] | undefined;
  readonly files: readonly string[];
}

export function sightingOf(
  { definitions }: Site,
  { collection, id }: DocumentName,
  document: StoredDocument | undefined,
  time: Time,
): Sighting {
  const found = document ? ownersOf(definitions.collections, document) : [];
  const owners = found.length > 0 || isWhole(document?.state) ? found : undefined;
  return { collection, id, time, owners, files: document ? namedAttachments(document.state) : [] };
}

interface Copy {
  readonly record: DocumentName;
  readonly sightings: readonly Sighting[];
  /** @param isErased gets the index of a sighting */
  scrub(writer: DocumentWriter, isErased: (index: number) => boolean): void;
}

export const erasedProblem = 'the message was erased, as it may have quoted an erased document';

export async function* copiesIn(site: Site): AsyncGenerator<Copy> {
  const { replica } = site;
  for await (const record of documentsOf(replica, backlogCollection)) yield* backlogCopy(site, record);
  // A spoke has only copies of the hub's records.
  if (!replica.hub.status) {
    for await (const record of documentsOf(replica, refusedCollection)) yield refusedCopy(site, record);
    for await (const record of documentsOf(replica, requestsCollection)) yield* keyRequestCopy(site, record);
  }
  for (const name of [...replica.watches.reader.collections()].filter((one) => one.startsWith(lettersPrefix)))
    for await (const record of documentsOf(replica, name)) yield letterCopy(site, record);
}

/** The records of requests name no owner and no file, so a survey leaves them out. */
async function* allCopiesIn(site: Site): AsyncGenerator<Copy> {
  yield* copiesIn(site);
  for await (const record of documentsOf(site.replica, requestRecordsCollection)) yield requestCopy(record);
}

/** @returns whether a copy had erased values */
export async function scrubCopies(site: Site, signal: AbortSignal): Promise<boolean> {
  const states = statesOf(site.replica.watches.reader);
  let hasScrubbed = false;
  for await (const { record, sightings, scrub } of allCopiesIn(site)) {
    signal.throwIfAborted();
    const erased = sightings.map((one) => tombstoneAt(states, one, one.time) !== undefined);
    if (!erased.includes(true)) continue;
    hasScrubbed = true;
    await writeEach(site.replica, [record], (writer, { collection, id }) => {
      writer.require(collection, id);
      if (writer.stored(collection, id)) scrub(writer, (index) => erased[index] === true);
    });
  }
  return hasScrubbed;
}

function sightingIn(site: Site, written: Written<Intent | WireOperation>, time: Time): Sighting {
  const values = written.operations.flatMap((one) => (one.kind === 'assign' ? [[one.path, one.value] as const] : []));
  return sightingOf(
    site,
    written,
    storedDocument(written.collection, written.id, withValuesAt(undefined, values)),
    time,
  );
}

/** The hub has judged a settled record, and needs it again only after a restore. */
function backlogCopy(site: Site, record: StoredDocument): readonly Copy[] {
  const hub = new HubRecords(statesOf(site.replica.watches.reader));
  const count = Number.parseInt(record.id, 16);
  const stored = count <= hub.settled ? hub.record(count) : undefined;
  if (stored === undefined) return [];
  const { delta, wasVoid, bytesBefore } = stored;
  const written = delta.operations.filter(({ operations }) => operations.some(({ path }) => path.length > 0));
  const scrub: Copy['scrub'] = (writer, isErased) => {
    const erased = new Set(written.filter((_, index) => isErased(index)));
    // An erased document stays in the list without operations, so the others keep their indexes.
    const operations = delta.operations.map((one) => (erased.has(one) ? { ...one, operations: [] } : one));
    const { state } = backlogDocument({ ...delta, operations }, wasVoid, bytesBefore);
    putRecord(writer, record.collection, record.id, fieldsOf({ ...record, state }));
  };
  return [{ record, scrub, sightings: written.map((one) => sightingIn(site, holderIn(site, one) ?? one, delta.time)) }];
}

function holderIn(site: Site, { collection, operations }: Written<WireOperation>): Written | undefined {
  if (collection !== requestsCollection) return undefined;
  const fields = Object.fromEntries(
    operations.flatMap((one) => (one.kind === 'assign' ? [[one.path[0], one.value]] : [])),
  );
  return holderOf(site, fields);
}

/** S42. A request for a unique key has the values of the document that gets them, and one for a counter its id. */
function holderOf({ definitions }: Site, fields: ValueObject): Written | undefined {
  const [holder] = Array.isArray(fields.holders) ? fields.holders : [];
  const key = definitions.collections.flatMap(uniqueKeysOf).find((one) => idOfKey(one) === fields.key);
  const collection =
    key?.collection ?? definitions.collections.find(({ name }) => keyOfMinimums(name) === fields.key)?.name;
  return collection === undefined ? undefined : { collection, id: String(holder), operations: [] };
}

/** The tombstone of the document that a key request was made for. */
export function tombstoneOfRequest(site: Site, request: StoredDocument): Tombstone | undefined {
  const holder = holderOf(site, fieldsOf(request));
  return holder && tombstoneAt(statesOf(site.replica.watches.reader), holder, request.state.lastStamp?.time ?? 0);
}

/**
 * The asking site removes its request only after the write, which may be after the forgetting. So the erasure removes
 * it.
 */
function keyRequestCopy(site: Site, record: StoredDocument): readonly Copy[] {
  const holder = holderOf(site, fieldsOf(record));
  const time = record.state.lastStamp?.time ?? 0;
  const tombstone = tombstoneOfRequest(site, record);
  // A later request may reserve its values for a new document.
  if (!holder || !tombstone || time > tombstone.time) return [];
  const scrub: Copy['scrub'] = (writer) => void writer.remove(record.collection, record.id);
  return [{ record, scrub, sightings: [sightingIn(site, holder, time)] }];
}

/** S60. A hub's record of a request has the values by which its documents were in a scope. */
function requestCopy(record: StoredDocument): Copy {
  const documents = documentsInRecord(record.state);
  const scrub: Copy['scrub'] = (writer, isErased) => {
    const erased = documents.filter((_, index) => isErased(index));
    putRecord(writer, record.collection, record.id, recordWithout(record.state, erased));
  };
  return { record, scrub, sightings: documents.map((one) => ({ ...one, owners: undefined, files: [] })) };
}

export function refusedCopy(site: Site, record: StoredDocument): Copy {
  const { writes, parts, writtenAt } = fieldsOf(record);
  const written = writes || parts ? contentOf(site.replica.watches.reader, record) : [];
  return {
    record,
    sightings: written.map((one) => sightingIn(site, one, timeAt(Number(writtenAt)))),
    scrub: (writer, isErased) => keepOfRefused(writer, record, (index) => !isErased(index)),
  };
}

type StoredChange = ShownChange & { readonly before?: ValueObject | null; readonly after: ValueObject | null };

function letterCopy({ definitions }: Site, record: StoredDocument): Copy {
  const event: { time: string; changes: readonly StoredChange[] } = JSON.parse(String(fieldsOf(record).json));
  const withValues = event.changes.filter(({ before, after }) => before || after);
  const sightings = withValues.map(({ collection, id, before, after }) => {
    const definition = definitions.get(collection);
    const owners = ownershipsOf(definitions.collections, collection).flatMap(({ path, to }) => {
      const shown = definition ? readKeypath(shownPath(formatKeypath(withoutMembers(path)), definition)) : path;
      const ids: readonly unknown[] = [memberAt(after ?? before ?? {}, shown)];
      return ids.flat().flatMap((owner) => (typeof owner === 'string' ? { collection: to, id: owner } : []));
    });
    const files = attachmentIdsIn(JSON.stringify([before, after]));
    return { collection, id, time: timeAt(Date.parse(event.time)), owners, files };
  });
  const scrub: Copy['scrub'] = (writer, isErased) => {
    const erased = new Set(withValues.filter((_, index) => isErased(index)));
    const changes = event.changes.filter((change) => !erased.has(change));
    putRecord(writer, record.collection, record.id, {
      json: JSON.stringify({ ...event, changes }),
      problem: erasedProblem,
    });
  };
  return { record, sightings, scrub };
}

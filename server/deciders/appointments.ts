/**
 * The hub appoints the decider of each part of a unique key, and hands parts over (S42). A part is the set of values
 * that agree in the fields which a spoke's scope fixes, such as all receipts of one store. The next decider begins only
 * after the old one has released the part, which follows its earlier writes to the hub.
 */
import { namesOf } from '../../definitions/unique-keys.ts';
import { each, type Steps } from '../../replica/environment/turns.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { Replica } from '../../replica/replica.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import { equalValues } from '../../replica/values/value.ts';
import {
  hubSite,
  idOfKey,
  idOfMinimumPart,
  idOfPart,
  keysCollection,
  type Part,
  partsCollection,
  putRecord,
  recordIn,
  type SharedKey,
  tagsOf,
  vacantPart,
} from '../../resolvers/constraints/deciders.ts';
import { requestsCollection } from '../../resolvers/constraints/key-requests.ts';
import type { HandOver } from '../../resolvers/link-status.ts';
import { releasesCollection, type WrittenKey } from './key-scope.ts';
import { fixedTagsOf, keyOfMinimums, shareMinimums, type WrittenMinimums } from './minimum-parts.ts';
import { write } from './records.ts';

/** What each spoke was last enrolled with, so that most connections write nothing. */
const enrolledCollection = '__keySpokes';

/** Each change of the parts requires and writes this document, whose id no spoke has as its name. */
const lock = [enrolledCollection, '*'] as const;

type Parts = Map<string, Part>;

export const partsIn = (reader: DocumentReader): Parts =>
  new Map(Array.from(reader.all(partsCollection), (stored) => [stored.id, recordIn<Part>(stored)]));

/** Call it before a spoke gets its documents: its first refresh then says what it decides. */
export async function enrol(
  replica: Replica,
  spoke: string,
  keys: readonly WrittenKey[],
  minimums: readonly WrittenMinimums[] = [],
): Promise<void> {
  const offered = [
    ...keys.map(({ key, fixed }) => [idOfKey(key), ...tagsOf(key, fixed)]),
    ...minimums.map((one) => [keyOfMinimums(one.collection), one.dividingPaths, ...fixedTagsOf(one)]),
  ];
  if (equalValues(enrolmentOf(replica, spoke) ?? [], offered)) return;
  await changeParts(replica, (parts, writer) => {
    putRecord(writer, enrolledCollection, spoke, { offered });
    for (const key of keys) share(writer, key);
    const own = new Map(keys.flatMap(newPart).map((part) => [idOfPart(part.tags), part]));
    for (const part of minimums.flatMap((one) => shareMinimums(writer, one))) own.set(idOfMinimumPart(part.tags), part);
    for (const [id, part] of parts) if (!own.has(id)) parts.set(id, without(part, spoke, false));
    for (const [id, fresh] of own) {
      const part = parts.get(id) ?? fresh;
      if (!part.spokes.includes(spoke)) parts.set(id, { ...part, spokes: [...part.spokes, spoke] });
    }
  });
}

/** Takes all parts and reservations from a spoke that will not answer. */
export async function dismiss(replica: Replica, spoke: string): Promise<void> {
  if (enrolmentOf(replica, spoke) === undefined) return;
  await changeParts(replica, (parts, writer) => {
    writer.remove(enrolledCollection, spoke);
    for (const [id, part] of parts) parts.set(id, without(part, spoke, true));
    for (const request of [...writer.all(requestsCollection)])
      if (recordIn(request).from === spoke) writer.remove(requestsCollection, request.id);
  });
}

/** @returns the number of parts that go to the other site */
export async function handOver(replica: Replica, { from, to, isForced }: HandOver, isDryRun = false): Promise<number> {
  let count = 0;
  const change = (parts: Parts) => {
    count = 0;
    for (const [id, part] of parts) {
      if (part.site !== from || (to !== hubSite && (!part.spokes.includes(to) || isBlocked(part, parts)))) continue;
      parts.set(id, { ...moved(part, to, isForced), isKept: to === hubSite });
      count += 1;
    }
  };
  if (isDryRun) {
    using view = replica.read();
    change(partsIn(view));
  } else await changeParts(replica, change);
  return count;
}

/** Ends the hand-overs of the parts that their spokes have let go. */
export const takeReleases = (replica: Replica): Promise<void> =>
  changeParts(replica, (parts, writer) => {
    for (const release of [...writer.all(releasesCollection)]) {
      const { part: id, site, term } = recordIn(release);
      const part = parts.get(String(id));
      if (part && part.site === site && part.term === term && part.next !== null)
        parts.set(String(id), moved(part, part.next, true));
      writer.remove(releasesCollection, release.id);
    }
  });

function enrolmentOf(replica: Replica, spoke: string) {
  using view = replica.read();
  const stored = view.get(enrolledCollection, spoke);
  return stored && recordIn(stored).offered;
}

/** After the change, each vacant part goes to its earliest spoke. */
const changeParts = (replica: Replica, change: (parts: Parts, writer: DocumentWriter) => void): Promise<void> =>
  write(replica, function* (writer): Steps<void> {
    writer.require(...lock);
    putRecord(writer, ...lock, { time: writer.time });
    const before = partsIn(writer);
    const parts = new Map(before);
    change(parts, writer);
    yield* each(parts, ([id, changed]) => {
      const [first] = changed.spokes;
      const isVacant = changed.site === hubSite && !changed.isKept;
      const part = isVacant && first && !isBlocked(changed, parts) ? moved(changed, first, true) : changed;
      parts.set(id, part);
      if (part !== before.get(id)) putRecord(writer, partsCollection, id, part);
    });
  });

function share(writer: DocumentWriter, { key, fixed }: WrittenKey): void {
  const stored = writer.stored(keysCollection, idOfKey(key));
  const known = stored ? recordIn<SharedKey>(stored).divisions : [];
  const places = fixed.flatMap((value, place) => (value === undefined ? [] : place));
  const isNew = places.length > 0 && !known.some((other) => equalValues(other, places));
  if (isNew || !stored) putRecord(writer, keysCollection, idOfKey(key), { divisions: isNew ? [...known, places] : [] });
}

function newPart({ key, fixed: values }: WrittenKey): readonly Part[] {
  const fields = namesOf(key);
  const fixed = values.flatMap((value, place) =>
    value === undefined ? [] : [[String(fields[place]), value] as const],
  );
  const named = { key: idOfKey(key), tags: tagsOf(key, values), collection: key.collection, fields, fixed };
  return fixed.length === 0 ? [] : [vacantPart(named)];
}

/** The hub needs no time to let go: its own writes have a condition on the part. */
const moved = (part: Part, to: string, isForced: boolean): Part =>
  isForced || part.site === hubSite ? { ...part, site: to, next: null, term: part.term + 1 } : { ...part, next: to };

function without(part: Part, spoke: string, isForced: boolean): Part {
  if (part.site !== spoke && !part.spokes.includes(spoke)) return part;
  const next = part.next === spoke ? hubSite : part.next;
  const left = { ...part, next, spokes: part.spokes.filter((other) => other !== spoke) };
  return part.site === spoke ? moved(left, next ?? hubSite, isForced) : left;
}

/** Whether a spoke decides some of the same values, in a part that fixes other fields. */
function isBlocked(part: Part, parts: Parts): boolean {
  const overlaps = ({ tags }: Part) => part.tags.every((tag, place) => !tag || !tags[place] || tag === tags[place]);
  for (const other of parts.values())
    if (other !== part && other.key === part.key && other.site !== hubSite && overlaps(other)) return true;
  return false;
}

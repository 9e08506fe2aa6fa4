/** Finds what an erasure has yet to do, owners before their dependents, and does one task of it. */
import { detach, referenceAt } from '../../access/dependents.ts';
import { putRecord, queueFiles } from '../../access/erasure.ts';
import type { Dependents } from '../../definitions/definitions.ts';
import { idsIn, refersTo } from '../../definitions/reference-paths.ts';
import { namedAttachments } from '../../replica/crdt/attachments.ts';
import { type DocumentName, keyOf } from '../../replica/crdt/delta.ts';
import { stampsInNode } from '../../replica/crdt/document.ts';
import type { Time } from '../../replica/crdt/version.ts';
import type { Steps } from '../../replica/environment/turns.ts';
import {
  hubTombstonesCollection,
  isWhole,
  statesOf,
  tombstoneAt,
  tombstoneId,
  tombstoneOf,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import { readAt } from '../../replica/query/members.ts';
import { matching } from '../../replica/query/plans/matching.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { departuresRecordOf } from '../../replica/sites/departures.ts';
import type { DocumentWriter } from '../../replica/transaction.ts';
import type { ErasureCount } from '../../resolvers/erasure-report.ts';
import type { Erasure, Site } from './records.ts';
import type { Survey } from './survey.ts';

/** Erases a document, or clears its reference. */
export interface Task extends DocumentName {
  /** Undefined for the first document, and for a document that the hub has erased. */
  readonly owner?: DocumentName;
  /** Undefined if the document is gone. */
  readonly reference?: Dependents;
}

export const isClearing = ({ reference }: Task): boolean => reference?.onRemove === 'clear';

type States = ReturnType<typeof statesOf>;

/** Whether the document has no tombstone from this request yet. */
function isDue(states: States, { time }: Erasure, name: DocumentName): boolean {
  const wanted = Math.max(time, tombstoneOf(states, name, hubTombstonesCollection)?.time ?? 0);
  return (tombstoneOf(states, name)?.time ?? -1) < wanted;
}

export function* planOf(site: Site, erasure: Erasure, survey: Survey): Steps<readonly Task[]> {
  const { hub, watches } = site.replica;
  const states = statesOf({
    get: (collection, id) => watches.reader.get(collection, id) ?? survey.evicted.get(keyOf({ collection, id })),
  });
  const isOfHub = (name: DocumentName) =>
    tombstoneOf(states, name, hubTombstonesCollection) !== undefined &&
    (hub.shares(name.collection) || !isWhole(states.state(name.collection, name.id)));
  const [reached, erasing, clearing] = [new Map<string, DocumentName>(), new Map<string, Task>(), [] as Task[]];
  const first = erasure.collection === '' ? [] : [{ collection: erasure.collection, id: erasure.id }];
  for (const name of [...first, ...(survey.erased.get(erasure.key) ?? [])]) {
    reached.set(keyOf(name), name);
    if ((name === first[0] || isOfHub(name)) && isDue(states, erasure, name)) erasing.set(keyOf(name), name);
    yield;
  }
  for (const [key, owner] of reached) {
    const isDoomed = erasing.has(key) && !isOfHub(owner);
    const belongs = (time: Time) => isDoomed || tombstoneAt(states, owner, time) !== undefined;
    const gone = (survey.owned.get(key) ?? []).filter((one) => belongs(one.time) && isDue(states, erasure, one));
    // A document that has left a spoke may live on at the hub, with another owner.
    const present = hub.shares(owner.collection) && !isOfHub(owner) ? [] : yield* dependentsOf(site, owner, belongs);
    for (const task of [...present, ...gone.map(({ collection, id }) => ({ collection, id, owner }))]) {
      if (isClearing(task)) clearing.push(task);
      else if (!erasing.has(keyOf(task))) {
        erasing.set(keyOf(task), task);
        reached.set(keyOf(task), task);
      }
    }
    yield;
  }
  return [...erasing.values(), ...clearing.filter((task) => !erasing.has(keyOf(task)))];
}

function* dependentsOf(
  { replica, definitions }: Site,
  owner: DocumentName,
  belongs: (time: Time) => boolean,
): Steps<readonly Task[]> {
  const tasks: Task[] = [];
  for (const reference of definitions.get(owner.collection)?.dependents ?? []) {
    const { collection, path } = reference;
    if (replica.hub.shares(collection)) continue;
    using view = replica.read();
    for (const documents of matching(view, collection, refersTo(path, owner.id))) {
      for (const document of documents)
        if (timesOf(document, reference, owner).some(belongs))
          tasks.push({ collection, id: document.id, owner, reference });
      yield;
    }
  }
  return tasks;
}

/** When the document got its reference to the owner; none if it has no such reference. */
const timesOf = (document: StoredDocument, { path }: Dependents, { id }: DocumentName): readonly Time[] =>
  idsIn(path, readAt(document.state, path)).includes(id)
    ? stampsInNode(referenceAt(document, path, id)).map(({ time }) => time)
    : [];

export function filesOf(survey: Survey, name: DocumentName, present: StoredDocument | undefined): ReadonlySet<string> {
  return new Set([...(survey.files.get(keyOf(name)) ?? []), ...(present ? namedAttachments(present.state) : [])]);
}

/** A plan gets old: the document may have another owner by now, and a check may have kept its owner. */
function isStillDue(writer: DocumentWriter, erasure: Erasure, task: Task): boolean {
  const { collection, id, owner, reference } = task;
  const states = statesOf(writer);
  if (owner === undefined) return isDue(states, erasure, task);
  writer.require(collection, id);
  const document = writer.get(collection, id);
  if (document && reference)
    return timesOf(document, reference, owner).some((time) => tombstoneAt(states, owner, time));
  return !isClearing(task) && !isWhole(document?.state) && isDue(states, erasure, task) && !!tombstoneOf(states, owner);
}

/** @returns false if the task is no longer due */
export function perform(writer: DocumentWriter, site: Site, erasure: Erasure, survey: Survey, task: Task): boolean {
  if (!isStillDue(writer, erasure, task)) return false;
  const { collection, id, owner, reference } = task;
  const document = writer.stored(collection, id);
  if (document && owner && reference && isClearing(task)) {
    detach(writer, site.definitions, document, reference, owner.id);
    return true;
  }
  queueFiles(writer, erasure.key, filesOf(survey, task, document));
  const ofHub = tombstoneOf(statesOf(writer), task, hubTombstonesCollection);
  const time = Math.max(ofHub?.time ?? writer.time, erasure.time);
  putRecord(writer, tombstonesCollection, tombstoneId(task), { collection, id, erasure: erasure.key, time });
  if (site.replica.hub.shares(collection) || !writer.remove(collection, id)) {
    // A transaction erases only the documents for which it has operations, so a missing one gets two that cancel out.
    writer.redo(collection, id, { kind: 'makeMap', path: [], isDefault: false });
    writer.redo(collection, id, { kind: 'remove', path: [] });
  }
  const departures = departuresRecordOf(task);
  writer.remove(departures.collection, departures.id);
  return true;
}

export function countsOf(tasks: readonly Task[], former: readonly ErasureCount[] = []): readonly ErasureCount[] {
  const counts = new Map(former.map((count) => [count.collection, { ...count }]));
  for (const task of tasks) {
    const count = counts.getOrInsertComputed(task.collection, () => ({
      collection: task.collection,
      erased: 0,
      cleared: 0,
    }));
    count[isClearing(task) ? 'cleared' : 'erased'] += 1;
  }
  return [...counts.values()];
}

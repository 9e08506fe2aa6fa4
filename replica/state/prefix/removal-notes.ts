/**
 * The late removals (D43) that a replica has applied and not completed. The notes are records of its prefix, so
 * each checkpoint and snapshot that has a removal has its note too.
 */
import { isUndecodable } from '../../../common/errors.ts';
import { migrationLimits } from '../../../common/limits/migrations.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { ChunkRecord } from '../../codec/chunk-codec.ts';
import { decodeDelta, encodeDelta } from '../../codec/delta-codec.ts';
import { type Delta, type DocumentName, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import { documentExists } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import { isSameDot } from '../../crdt/observed.ts';
import type { Arrival } from '../../crdt/sight.ts';
import type { Ancestry } from '../../crdt/version.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import { atOnce } from '../../environment/turns.ts';
import {
  type LateRemoval,
  mergedReplacements,
  type PendingRemoval,
  type Replacement,
} from '../../migration/late-removals.ts';
import { hasValue, MissedClearings, type MissedPart, mayHaveMissed } from '../../migration/missed-clearings.ts';
import { arrivalsIn } from '../../migration/moving-writes.ts';
import { eventIdOf, hashedId } from '../../names/event-id.ts';
import { recordDocument, recordIn } from '../../sites/records.ts';
import { lateRemovalsCollection } from '../../values/collections.ts';
import { completionAuthor } from '../../versions.ts';
import type { ChangedRecord } from './changes-ahead.ts';
import type { PrefixDocuments } from './prefix-documents.ts';
import { VacatedFields } from './vacated-fields.ts';

/** Stored as JSON. For lack of room, a note loses its removal first, and then its id. */
interface Note {
  readonly collection: string;
  readonly id?: string;
  readonly removal?: NotedRemoval;
  /**
   * New values in fields whose previous value has moved. They matter only once they are removed, so they never make the
   * note due.
   */
  readonly replacements?: readonly Replacement[];
  /**
   * Members that were moved within their own write. They matter only to a later write of their client, so they never
   * make the note due.
   */
  readonly arrivals?: readonly Arrival[];
  /** The time of the newest arrival. */
  readonly time?: Delta['time'];
  /** When a function first found no move for the removal. */
  readonly shelvedAtMilliseconds?: number;
}

interface NotedRemoval extends Pick<LateRemoval, 'transaction' | 'findings' | 'written' | 'lastWrite'> {
  /** The causal context and the missed operations, encoded and in base64. */
  readonly delta: string;
  /** The newest transaction among the removal, its undos and their undos. */
  readonly newest: string;
  readonly isUndone: boolean;
}

const documentKeyOf = ({ collection, id = '' }: Note): string => keyOf({ collection, id });
const recordIdOf = (note: Note): string => hashedId(`${subjectOf(note)} ${documentKeyOf(note)}`);
const vacatedRecordId = 'vacated';
const recordOf = (content: Note | VacatedFields) => recordDocument(JSON.stringify(content));
/** What a note takes beside its text. */
const recordBytes = 200;
const bytesOf = (note: Note): number => JSON.stringify(note).length + recordBytes;

/** A document has one note for each subject. */
function subjectOf(note: Note): string | undefined {
  if (note.arrivals) return 'arrivals';
  return note.replacements ? 'replacements' : note.removal?.transaction;
}

function notedRemoval(whole: Delta, { collection, id }: DocumentName, late: MissedPart): NotedRemoval {
  const { origin, number, context, time, observed, earlier } = whole;
  const { missed, ...rest } = late;
  const operations = [{ collection, id, operations: missed }];
  const bytes = atOnce(encodeDelta({ origin, number, context, time, observed, earlier, operations }));
  const delta = Buffer.from(bytes).toString('base64');
  const transaction = eventIdOf(whole);
  return { ...rest, transaction, delta, newest: transaction, isUndone: false };
}

export class RemovalNotes {
  /** Is called for each new or changed note. */
  onNoted: (() => void) | undefined;
  readonly #documents: Pick<PrefixDocuments, 'ids' | 'peek' | 'set'>;
  readonly #ancestry: Ancestry;
  readonly #notesById = new Map<string, Note>();
  readonly #notesByDocument = new Map<string, Set<Note>>();
  /** The notes that are neither undone nor shelved by this process. */
  readonly #due = new Set<Note>();
  /** The oldest come first. */
  #arrivalNotes = new Set<Note>();
  #vacated = new VacatedFields();
  #bytes = 0;
  #isLoaded = false;

  constructor(documents: Pick<PrefixDocuments, 'ids' | 'peek' | 'set'>, ancestry: Ancestry) {
    this.#documents = documents;
    this.#ancestry = ancestry;
  }

  /** @param records in the order of the delta's documents, without those that a loaded snapshot has ahead */
  apply(delta: Delta, records: readonly ChangedRecord[]): void {
    this.#load();
    // A removal reads the replacements that it ends, so it is noted first.
    if (delta.undoes === undefined && delta.author !== completionAuthor) this.#noteAll(delta, records);
    if (this.#notesById.size > 0) for (const record of records) this.#follow(delta, record);
  }

  /** Whether `migrate` has moved a value out of a field, in any document. */
  isVacated(collection: string, key: string): boolean {
    this.#load();
    return this.#vacated.has(collection, key);
  }

  arrivalsOf(document: DocumentName): readonly Arrival[] {
    this.#load();
    return this.#notesOf(document).flatMap((note) => note.arrivals ?? []);
  }

  pending(): readonly PendingRemoval[] {
    this.#load();
    return Array.from(this.#due, (note) => {
      const isDue = () => this.#due.has(note);
      return {
        collection: note.collection,
        id: note.id,
        read: () => this.#decoded(note),
        isDue,
        finish: () => isDue() && this.#delete(note),
        shelve: (nowMilliseconds) => isDue() && this.#shelve(note, nowMilliseconds),
      };
    });
  }

  /** The records for a generation. Ask for them after all documents, whose chunks may be ahead of its beginning. */
  *chunks(chunkDocuments: number): Generator<readonly ChunkRecord[]> {
    this.#load();
    const records: ChunkRecord[] = [];
    if (!this.#vacated.isEmpty)
      records.push({ collection: lateRemovalsCollection, id: vacatedRecordId, state: recordOf(this.#vacated) });
    let bytes = 0;
    for (const [id, note] of [...this.#notesById]) {
      records.push({ collection: lateRemovalsCollection, id, state: recordOf(note) });
      bytes += bytesOf(note);
      if (records.length < chunkDocuments && bytes < snapshotLimits.chunkBytes) continue;
      yield records.splice(0);
      bytes = 0;
    }
    if (records.length > 0) yield records;
  }

  #noteAll(delta: Delta, records: readonly ChangedRecord[]): void {
    let index = 0;
    for (const touched of delta.operations) {
      if (this.#vacated.learnFrom(delta, touched))
        this.#documents.set(lateRemovalsCollection, vacatedRecordId, recordOf(this.#vacated));
      const record = records[index];
      if (record?.id !== touched.id || record.collection !== touched.collection) continue;
      index += 1;
      // X3. The keypaths of a late write may hold erased values.
      if (record.isLate || record.isErased) continue;
      this.#noteArrivals(delta, touched);
      if (!record.before) continue;
      const mayMatter = !this.#vacated.isEmpty || touched.operations.some(mayHaveMissed);
      if (mayMatter && documentExists(record.state)) this.#note(delta, touched, record.before, record.state);
    }
  }

  #notesOf(document: DocumentName): readonly Note[] {
    if (this.#notesById.size === 0) return [];
    return [...(this.#notesByDocument.get(keyOf(document)) ?? [])];
  }

  #noteArrivals(delta: Delta, touched: DocumentOperations): void {
    const added = arrivalsIn(delta, touched);
    if (added.length === 0) return;
    const known = this.arrivalsOf(touched);
    // The notes of a snapshot may be ahead of its documents.
    if (known.some((arrival) => isSameDot(arrival, delta))) return;
    const { collection, id } = touched;
    const arrivals = [...known, ...added].slice(-migrationLimits.migrateTrials);
    this.#add({ collection, id, arrivals, time: delta.time }, arrivals.length);
  }

  #note(delta: Delta, touched: DocumentOperations, state: DocumentState, after: DocumentState): void {
    const { collection, id } = touched;
    const replacements = this.#notesOf(touched).flatMap((note) => note.replacements ?? []);
    const clearings = new MissedClearings({
      writer: new DeltaWriter(delta, this.#ancestry, undefined),
      context: delta.context,
      touched,
      state,
      replacements,
      arrivals: this.arrivalsOf(touched),
      isVacated: (key) => this.#vacated.has(collection, key),
    });
    const late = clearings.removal();
    if (late) this.#add({ collection, id, removal: notedRemoval(delta, touched, late) }, late.missed.length);
    const added = clearings.replacements(after);
    if (added.length === 0) return;
    const all = mergedReplacements([...replacements, ...added]);
    this.#add({ collection, id, replacements: all }, all.length);
  }

  #add(note: Note & DocumentName, keypaths: number): void {
    const { collection, id } = note;
    const fits = keypaths <= migrationLimits.migrateTrials && bytesOf(note) <= migrationLimits.lateRemovalBytes;
    this.#put(fits ? note : { collection, id });
    this.#makeRoom();
  }

  /** An undo suspends the note of its removal, and a redo resumes it. The notes of an erased document go. */
  #follow(delta: Delta, record: ChangedRecord): void {
    const { undoes } = delta;
    const { state } = record;
    for (const note of this.#notesOf(record)) {
      const { removal } = note;
      if (record.isErased || !documentExists(state)) this.#delete(note);
      else if (note.replacements) this.#endReplacements(note, state);
      else if (removal && (undoes === removal.transaction || undoes === removal.newest)) {
        const isUndone = undoes === removal.transaction || !removal.isUndone;
        this.#put({ ...note, removal: { ...removal, newest: eventIdOf(delta), isUndone } });
      }
    }
  }

  /** A replacement ends when its value is removed or moved. */
  #endReplacements(note: Note, state: DocumentState): void {
    const replacements = note.replacements?.filter(({ path }) => hasValue(state, path)) ?? [];
    if (replacements.length === 0) this.#delete(note);
    else if (replacements.length !== note.replacements?.length) this.#put({ ...note, replacements });
  }

  #shelve(note: Note, nowMilliseconds: number): void {
    const shelved = { shelvedAtMilliseconds: nowMilliseconds, ...note };
    this.#delete(note);
    if (nowMilliseconds - shelved.shelvedAtMilliseconds > migrationLimits.shelvedRemovalMilliseconds) return;
    this.#put(shelved);
    this.#due.delete(shelved);
  }

  #makeRoom(): void {
    // Most notes of moved members are never needed, so they are deleted first.
    for (const note of this.#arrivalNotes) {
      if (this.#bytes <= migrationLimits.allLateRemovalBytes) return;
      this.#delete(note);
    }
    for (const note of this.#notesById.values()) {
      if (this.#bytes <= migrationLimits.allLateRemovalBytes) return;
      const { collection, id, removal } = note;
      if (id === undefined) continue;
      this.#delete(note);
      if (note.shelvedAtMilliseconds === undefined) this.#put(removal ? { collection, id } : { collection });
    }
  }

  #decoded({ collection, id, removal }: Note): LateRemoval | undefined {
    if (id === undefined || removal === undefined) return undefined;
    const { transaction, findings, written, lastWrite } = removal;
    const delta = decodeDelta(Buffer.from(removal.delta, 'base64'));
    const missed = delta.operations.flatMap(({ operations }) => operations);
    const writer = new DeltaWriter(delta, this.#ancestry, undefined);
    return { collection, id, transaction, missed, findings, written, lastWrite, writer, context: delta.context };
  }

  #put(note: Note): void {
    const recordId = recordIdOf(note);
    const former = this.#notesById.get(recordId);
    if (former) this.#delete(former);
    this.#documents.set(lateRemovalsCollection, recordId, recordOf(note));
    this.#remember(recordId, note);
    this.onNoted?.();
  }

  #remember(recordId: string, note: Note): void {
    const key = documentKeyOf(note);
    this.#notesByDocument.getOrInsertComputed(key, () => new Set()).add(note);
    this.#notesById.set(recordId, note);
    if (note.arrivals) this.#arrivalNotes.add(note);
    else if (!note.replacements && !note.removal?.isUndone) this.#due.add(note);
    this.#bytes += bytesOf(note);
  }

  #delete(note: Note): void {
    const recordId = recordIdOf(note);
    const key = documentKeyOf(note);
    const notes = this.#notesByDocument.get(key);
    notes?.delete(note);
    if (notes?.size === 0) this.#notesByDocument.delete(key);
    this.#notesById.delete(recordId);
    this.#due.delete(note);
    this.#arrivalNotes.delete(note);
    this.#bytes -= bytesOf(note);
    this.#documents.set(lateRemovalsCollection, recordId, undefined);
  }

  /** A prefix takes the chunks of its snapshot after it is made, so the constructor would be too early. */
  #load(): void {
    if (this.#isLoaded) return;
    this.#isLoaded = true;
    for (const recordId of this.#documents.ids(lateRemovalsCollection))
      try {
        const text = recordIn(this.#documents.peek(lateRemovalsCollection, recordId));
        if (typeof text !== 'string') continue;
        if (recordId === vacatedRecordId) this.#vacated = new VacatedFields(JSON.parse(text));
        else this.#remember(recordId, JSON.parse(text));
      } catch (error) {
        // The background check of the table reports a damaged record, which must not stop the log here.
        if (!isUndecodable(error)) throw error;
      }
    const byAge = [...this.#arrivalNotes].sort((one, other) => (one.time ?? 0) - (other.time ?? 0));
    this.#arrivalNotes = new Set(byAge);
  }
}

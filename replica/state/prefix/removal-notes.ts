/**
 * D44. The late removals (D43) that a replica has applied and not completed. The notes are records of its prefix, so
 * each checkpoint and snapshot that has a removal has its note too. docs/internals/migrations.md
 */
import { isUndecodable } from '../../../common/errors.ts';
import { migrationLimits } from '../../../common/limits/migrations.ts';
import { snapshotLimits } from '../../../common/limits/snapshots.ts';
import type { ChunkRecord } from '../../codec/chunk-codec.ts';
import { decodeDelta, encodeDelta } from '../../codec/delta-codec.ts';
import { type Delta, type DocumentOperations, keyOf } from '../../crdt/delta.ts';
import { documentExists } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Ancestry } from '../../crdt/version.ts';
import { DeltaWriter } from '../../crdt/writers.ts';
import { atOnce } from '../../environment/turns.ts';
import { type LateRemoval, lateRemovalIn, mayHaveMissed, type PendingRemoval } from '../../migration/late-removals.ts';
import { eventIdOf, hashedId } from '../../names/event-id.ts';
import { recordDocument, recordIn } from '../../sites/records.ts';
import { lateRemovalsCollection } from '../../values/collections.ts';
import { completionAuthor } from '../../versions.ts';
import type { ChangedRecord } from './changes-ahead.ts';
import type { PrefixDocuments } from './prefix-documents.ts';

/** Stored as JSON. For lack of room, a note loses its removal first, and then its id. */
interface Note {
  readonly collection: string;
  readonly id?: string;
  readonly removal?: NotedRemoval;
  /** When a function first found no move for the removal. */
  readonly shelvedAtMilliseconds?: number;
}

interface NotedRemoval extends Pick<LateRemoval, 'transaction' | 'written' | 'lastWrite'> {
  /** The causal context and the missed operations, encoded and in base64. */
  readonly delta: string;
  /** H47. The newest member of the removal's lineage. */
  readonly newest: string;
  readonly isUndone: boolean;
}

const documentKeyOf = ({ collection, id = '' }: Note): string => keyOf({ collection, id });
const recordIdOf = (note: Note): string => hashedId(`${note.removal?.transaction} ${documentKeyOf(note)}`);
/** What a note takes beside its text. */
const recordBytes = 200;
const bytesOf = (note: Note): number => JSON.stringify(note).length + recordBytes;

export class RemovalNotes {
  /** Is called for each new or changed note. */
  onNoted: (() => void) | undefined;
  readonly #documents: Pick<PrefixDocuments, 'ids' | 'peek' | 'set'>;
  readonly #ancestry: Ancestry;
  readonly #notesById = new Map<string, Note>();
  readonly #notesByDocument = new Map<string, Set<Note>>();
  /** The notes that are neither undone nor shelved by this process. */
  readonly #due = new Set<Note>();
  #bytes = 0;
  #isLoaded = false;

  constructor(documents: Pick<PrefixDocuments, 'ids' | 'peek' | 'set'>, ancestry: Ancestry) {
    this.#documents = documents;
    this.#ancestry = ancestry;
  }

  /** @param records in the order of the delta's documents, without those that a loaded snapshot has ahead */
  apply(delta: Delta, records: readonly ChangedRecord[]): void {
    this.#load();
    if (this.#notesById.size > 0) for (const record of records) this.#follow(delta, record);
    if (delta.undoes !== undefined || delta.author === completionAuthor) return;
    let index = 0;
    for (const touched of delta.operations) {
      const record = records[index];
      if (record?.id !== touched.id || record.collection !== touched.collection) continue;
      index += 1;
      // X3. The keypaths of a late write may hold erased values.
      if (!record.before || record.isLate || record.isErased) continue;
      if (touched.operations.some(mayHaveMissed) && documentExists(record.state))
        this.#note(delta, touched, record.before);
    }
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
    let bytes = 0;
    for (const [id, note] of [...this.#notesById]) {
      records.push({ collection: lateRemovalsCollection, id, state: recordDocument(JSON.stringify(note)) });
      bytes += bytesOf(note);
      if (records.length < chunkDocuments && bytes < snapshotLimits.chunkBytes) continue;
      yield records.splice(0);
      bytes = 0;
    }
    if (records.length > 0) yield records;
  }

  #note(whole: Delta, touched: DocumentOperations, state: DocumentState): void {
    const { origin, number, context, time, observed, earlier } = whole;
    const late = lateRemovalIn(touched, state, { writer: new DeltaWriter(whole, this.#ancestry, undefined), context });
    if (late === undefined) return;
    const { collection, id } = touched;
    const { missed, written, lastWrite } = late;
    const operations = [{ collection, id, operations: missed }];
    const bytes = atOnce(encodeDelta({ origin, number, context, time, observed, earlier, operations }));
    const delta = Buffer.from(bytes).toString('base64');
    const transaction = eventIdOf(whole);
    const removal = { transaction, written, lastWrite, delta, newest: transaction, isUndone: false };
    const note = { collection, id, removal };
    const fits = missed.length <= migrationLimits.migrateTrials && bytesOf(note) <= migrationLimits.lateRemovalBytes;
    this.#put(fits ? note : { collection, id });
    this.#makeRoom();
  }

  /** An undo suspends the note of its removal, and a redo resumes it. The notes of an erased document go. */
  #follow(delta: Delta, record: ChangedRecord): void {
    const { undoes } = delta;
    const isGone = record.isErased || !documentExists(record.state);
    if (!isGone && undoes === undefined) return;
    for (const note of [...(this.#notesByDocument.get(keyOf(record)) ?? [])]) {
      const { removal } = note;
      if (isGone) this.#delete(note);
      else if (removal && (undoes === removal.transaction || undoes === removal.newest)) {
        const isUndone = undoes === removal.transaction || !removal.isUndone;
        this.#put({ ...note, removal: { ...removal, newest: eventIdOf(delta), isUndone } });
      }
    }
  }

  #shelve(note: Note, nowMilliseconds: number): void {
    const shelved = { shelvedAtMilliseconds: nowMilliseconds, ...note };
    this.#delete(note);
    if (nowMilliseconds - shelved.shelvedAtMilliseconds > migrationLimits.shelvedRemovalMilliseconds) return;
    this.#put(shelved);
    this.#due.delete(shelved);
  }

  #makeRoom(): void {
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
    const { transaction, written, lastWrite } = removal;
    const delta = decodeDelta(Buffer.from(removal.delta, 'base64'));
    const missed = delta.operations.flatMap(({ operations }) => operations);
    const writer = new DeltaWriter(delta, this.#ancestry, undefined);
    return { collection, id, transaction, missed, written, lastWrite, writer, context: delta.context };
  }

  #put(note: Note): void {
    const recordId = recordIdOf(note);
    const former = this.#notesById.get(recordId);
    if (former) this.#delete(former);
    this.#documents.set(lateRemovalsCollection, recordId, recordDocument(JSON.stringify(note)));
    this.#remember(recordId, note);
    this.onNoted?.();
  }

  #remember(recordId: string, note: Note): void {
    const key = documentKeyOf(note);
    const notes = this.#notesByDocument.get(key) ?? new Set<Note>();
    this.#notesByDocument.set(key, notes.add(note));
    this.#notesById.set(recordId, note);
    if (!note.removal?.isUndone) this.#due.add(note);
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
        if (typeof text === 'string') this.#remember(recordId, JSON.parse(text));
      } catch (error) {
        // P92. The check of the table reports damage, which must not stop the log here.
        if (!isUndecodable(error)) throw error;
      }
  }
}

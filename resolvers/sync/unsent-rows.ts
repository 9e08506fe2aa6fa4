/** The documents of a scope that a device lacks, each once, however often they change meanwhile. */
import { patchBetween } from '../../common/json-patch.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { fileFieldsOf } from '../../definitions/file-fields.ts';
import { definedValueAt } from '../../definitions/stray-values.ts';
import { sizeOfDocument } from '../../replica/crdt/memory.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { documentJson } from '../../replica/store/documents.ts';
import { attachmentsIn } from '../../replica/values/value.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import { conflictsIn } from '../document.ts';
import type { Recounts } from './recounts.ts';
import type { RowPatch, ScopeChange, SyncRow } from './rows.ts';

export interface RowEdit {
  readonly id: string;
  /** Undefined if the device lacks the document, or may have any version of it. */
  readonly was?: StoredDocument | undefined;
  readonly is?: StoredDocument | undefined;
}

export type UnsentRows = Map<string, RowEdit>;

/** How many more bytes of memory the rows of an event may take. */
export interface Room {
  bytes: number;
}

/** What an id costs in an event. */
const removalBytes = 128;

/** What the record of an attachment costs, without its metadata. */
const recordBytes = 512;

/** A patch costs its own bytes, and the time that a look at both versions of its document takes. */
const patchedBytesPerByte = 8;

export function addEdit(unsent: UnsentRows, edit: RowEdit): void {
  const former = unsent.get(edit.id);
  unsent.set(edit.id, former ? { id: edit.id, was: former.was, is: edit.is } : edit);
}

interface Encoded {
  readonly bytes: number;
  readonly sent: SyncRow | RowPatch | string;
  /** Undefined if the device has the records of just these attachments. */
  readonly attachments?: readonly string[] | undefined;
}

/** Reads the record of an attachment that the reader sees in a document. */
export type RecordReader = (id: string) => RecordFields | undefined;

function attachmentsOf(document: StoredDocument | undefined, definition: CollectionDefinition): readonly string[] {
  if (document === undefined) return [];
  return fileFieldsOf(definition).flatMap((key) => [
    ...attachmentsIn(definedValueAt(definition, document, [key]) ?? null),
  ]);
}

function encoded({ id, was, is }: RowEdit, definition: CollectionDefinition): Encoded {
  if (is === undefined) return { bytes: removalBytes, sent: id };
  const [value, conflicts] = [documentJson(is), conflictsIn(is, definition)];
  const row = was ? { _id: id, patch: patchBetween(documentJson(was), value) } : { value };
  const sent = conflicts.length > 0 ? { ...row, conflicts } : row;
  const { memoryBytes } = sizeOfDocument(is.state);
  const ids = attachmentsOf(is, definition);
  return {
    bytes: was ? JSON.stringify(sent).length + memoryBytes / patchedBytesPerByte : memoryBytes,
    sent,
    attachments: ids.join() === attachmentsOf(was, definition).join() ? undefined : ids,
  };
}

function withRecords<Row extends object>(
  row: Row,
  ids: readonly string[] | undefined,
  recordOf: RecordReader,
  room?: Room,
): Row {
  if (ids === undefined) return row;
  const attachments: Record<string, RecordFields> = {};
  for (const id of ids) {
    const record = recordOf(id);
    if (record === undefined) continue;
    attachments[id] = record;
    if (room) room.bytes -= recordBytes + record.metadata.length;
  }
  return { ...row, attachments };
}

/** The row as a device has it, but that empty members may be there. */
export function rowOf(document: StoredDocument, definition: CollectionDefinition, recordOf: RecordReader): SyncRow {
  const row = { value: documentJson(document), conflicts: conflictsIn(document, definition) };
  return withRecords(row, attachmentsOf(document, definition), recordOf);
}

/** Viewers who see the same get the same edit (A35), so a team pays for one patch. */
const encoderOf = memoized((definition: CollectionDefinition) =>
  memoized((edit: RowEdit) => encoded(edit, definition)),
);

/** Takes rows out until the room is used up. @param isExact whether the device has each edit's `was` */
export function takeRows(
  unsent: UnsentRows,
  definition: CollectionDefinition,
  room: Room,
  isExact: boolean,
  recordOf: RecordReader,
  recounts: Recounts | undefined,
): Omit<ScopeChange, 'scope'> {
  const taken: { rows?: SyncRow[]; patches?: RowPatch[]; removed?: string[] } = {};
  for (const [id, edit] of unsent) {
    if (room.bytes <= 0) break;
    unsent.delete(id);
    if (edit.is) recounts?.check(edit.is);
    const one = isExact ? encoderOf(definition)(edit) : encoded({ id, is: edit.is }, definition);
    const sent = typeof one.sent === 'string' ? one.sent : withRecords(one.sent, one.attachments, recordOf, room);
    room.bytes -= one.bytes;
    if (typeof sent === 'string') taken.removed = appended(taken.removed, sent);
    else if ('patch' in sent) taken.patches = appended(taken.patches, sent);
    else taken.rows = appended(taken.rows, sent);
  }
  return taken;
}

function appended<Item>(items: Item[] | undefined, item: Item): Item[] {
  items?.push(item);
  return items ?? [item];
}

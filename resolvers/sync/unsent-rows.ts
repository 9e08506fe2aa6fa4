/** The documents of a scope that a device lacks, each once, however often they change meanwhile. */
import { patchBetween } from '../../common/json-patch.ts';
import { memoized } from '../../common/memoized.ts';
import type { CollectionDefinition } from '../../definitions/definitions.ts';
import { fileFieldsOf } from '../../definitions/file-fields.ts';
import { definedValueAt } from '../../definitions/stray-values.ts';
import { knownBytesOf, sizeOfDocument } from '../../replica/crdt/memory.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import { documentJson } from '../../replica/store/documents.ts';
import { attachmentsIn } from '../../replica/values/value.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import { conflictsIn } from '../document.ts';
import type { Recounts } from './recounts.ts';
import type { PlacedRow, Run } from './row-runs.ts';
import type { RowPatch, ScopeChange, SyncRow } from './rows.ts';
import { shared } from './shared-json.ts';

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
  /** The change that has just this edit. */
  alone?: Taken;
}

type Taken = { rows?: SyncRow[]; patches?: RowPatch[]; removed?: string[] };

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
  const whole = wholeRow(is, definition);
  const { memoryBytes } = sizeOfDocument(is.state);
  if (was === undefined) return { ...whole, bytes: memoryBytes };
  const { value, ...rest } = whole.sent;
  const sent = { _id: id, patch: patchBetween(documentJson(was), value), ...rest };
  const ids = whole.attachments ?? [];
  return {
    bytes: JSON.stringify(sent).length + memoryBytes / patchedBytesPerByte,
    sent,
    attachments: ids.join() === attachmentsOf(was, definition).join() ? undefined : ids,
  };
}

/** The row for a device that lacks it, without the records of its attachments. */
function wholeRow(is: StoredDocument, definition: CollectionDefinition): Pick<PlacedRow, 'sent' | 'attachments'> {
  const value = documentJson(is);
  const conflicts = conflictsIn(is, definition);
  const ids = attachmentsOf(is, definition);
  return {
    sent: conflicts.length > 0 ? { value, conflicts } : { value },
    attachments: ids.length > 0 ? ids : undefined,
  };
}

export function placedRow(is: StoredDocument, definition: CollectionDefinition, position: number): PlacedRow {
  const { sent, attachments } = wholeRow(is, definition);
  return {
    position,
    id: is.id,
    sent,
    bytes: JSON.stringify(sent).length,
    documentBytes: knownBytesOf(is.state),
    attachments,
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

/** Users who see the same get the same edit object, so a team's patch is encoded once. */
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
  const taken: Taken = {};
  const isAlone = isExact && unsent.size === 1;
  for (const [id, edit] of unsent) {
    if (room.bytes <= 0) break;
    unsent.delete(id);
    if (edit.is) recounts?.check(edit.is);
    const one = isExact ? encoderOf(definition)(edit) : encoded({ id, is: edit.is }, definition);
    const sent = typeof one.sent === 'string' ? one.sent : withRecords(one.sent, one.attachments, recordOf, room);
    room.bytes -= one.bytes;
    if (isAlone && sent === one.sent) return aloneOf(one);
    append(taken, sent);
  }
  return taken;
}

/** Most events have one edit for a scope, so a team also pays for its JSON once. */
function aloneOf(one: Encoded): Taken {
  if (one.alone !== undefined) return one.alone;
  one.alone = {};
  append(one.alone, one.sent);
  for (const list of Object.values(one.alone)) shared(list);
  return one.alone;
}

function append(taken: Taken, sent: Encoded['sent']): void {
  if (typeof sent === 'string') taken.removed = appended(taken.removed, sent);
  else if ('patch' in sent) taken.patches = appended(taken.patches, sent);
  else taken.rows = appended(taken.rows, sent);
}

export function takeRun(run: Run, room: Room, recordOf: RecordReader): Omit<ScopeChange, 'scope'> {
  room.bytes -= run.bytes;
  if (run.rows.length === 0) return {};
  if (!run.hasAttachments) return { rows: run.sent };
  return { rows: run.rows.map(({ sent, attachments }) => withRecords(sent, attachments, recordOf, room)) };
}

function appended<Item>(items: Item[] | undefined, item: Item): Item[] {
  items?.push(item);
  return items ?? [item];
}

/** S7. How a hub stores the content of a refused write, and reads it again. */

import { BadUserInputError } from '../../common/errors.ts';
import { documentLimits } from '../../common/limits/documents.ts';
import { decodeDelta, encodeDelta } from '../codec/delta-codec.ts';
import type { Backfill, Backfilling, Source } from '../crdt/backfill.ts';
import type { Delta, DocumentName, Intent, WireOperation } from '../crdt/delta.ts';
import { valueAt } from '../crdt/document.ts';
import { amountOf } from '../crdt/totals.ts';
import { atOnce } from '../environment/turns.ts';
import type { DocumentReader } from '../query/indexes/document-reader.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import type { DocumentWriter } from '../transaction.ts';
import { type Json, jsonFromValue, valueFromJson } from '../values/json.ts';
import { formatKeypath, type Path, readKeypath } from '../values/keypath.ts';
import type { AttachmentRight } from './owed-attachments.ts';

/** The content that is too large for its record. It is in no scope, so it does not travel back to the spoke. */
export const refusedPartsCollection = '__refusedParts';

export const partCharacters = documentLimits.documentBytes / 4;

export const partId = (record: string, index: number): string => `${record} ${index}`;

export const partIdsOf = ({ id, state }: StoredDocument): readonly string[] =>
  Array.from({ length: Number(valueAt(state, ['parts']) ?? 0) }, (_, index) => partId(id, index));

export interface Written<Operation = Intent & Backfilling> extends DocumentName {
  readonly operations: readonly Operation[];
}

/** An operation as operators read it. */
interface Described {
  readonly kind: Intent['kind'];
  readonly path: string;
  readonly value?: Json | undefined;
  readonly by?: number;
  readonly isDefault?: true;
  /** M39. `same` continues the backfill of the operation before. */
  readonly backfill?: DescribedBackfill | 'same' | undefined;
}

type DescribedBackfill =
  | Exclude<Backfill, { kind: 'rewrite' }>
  | { readonly kind: 'rewrite'; readonly path: Path; readonly source: Source; readonly former: Json };

const converted = <From, To>(all: readonly Written<From>[], convert: (from: From) => To): readonly Written<To>[] =>
  all.map(({ collection, id, operations }) => ({ collection, id, operations: operations.map(convert) }));

/**
 * Both forms are text, which grants no access to the attachments that it names.
 * @returns JSON, or else the encoded transaction in parts: JSON may be many times as large
 */
export function storedContent(delta: Delta): { readonly writes: string | null; readonly parts: readonly string[] } {
  const bytes = atOnce(encodeDelta(delta));
  const most = documentLimits.documentBytes / 2;
  if (bytes.length <= most) {
    const writes = JSON.stringify(describedContent(delta));
    if (Buffer.byteLength(writes) <= most) return { writes, parts: [] };
  }
  const text = Buffer.from(bytes).toString('base64');
  const partAt = (_: unknown, index: number) => text.slice(index * partCharacters, (index + 1) * partCharacters);
  return { writes: null, parts: Array.from({ length: Math.ceil(text.length / partCharacters) }, partAt) };
}

/** @throws {BadUserInputError} the record has no content */
export function contentOf(reader: Pick<DocumentReader, 'get'>, record: StoredDocument): readonly Written[] {
  const writes = valueAt(record.state, ['writes']);
  if (typeof writes === 'string') return contentIn(JSON.parse(writes));
  return converted(deltaInParts(reader, record).operations, intentOf);
}

function deltaInParts(reader: Pick<DocumentReader, 'get'>, record: StoredDocument): Delta {
  const parts = partIdsOf(record).flatMap((id) => reader.get(refusedPartsCollection, id) ?? []);
  if (parts.length === 0)
    throw new BadUserInputError('writes', 'an earlier release did not keep the values of this large write');
  const text = parts.map(({ state }) => valueAt(state, ['text'])).join('');
  return decodeDelta(Buffer.from(text, 'base64'));
}

/** Takes documents out of a refused write. A write with no document left loses its record. */
export function keepOfRefused(writer: DocumentWriter, record: StoredDocument, keeps: (index: number) => boolean): void {
  const kept = <Item>(items: readonly Item[]) => items.filter((_, index) => keeps(index));
  const json = valueAt(record.state, ['writes']);
  const delta = typeof json === 'string' ? undefined : deltaInParts(writer, record);
  const { writes, parts } = delta
    ? storedContent({ ...delta, operations: kept(delta.operations) })
    : { writes: JSON.stringify(kept(JSON.parse(String(json)))), parts: [] };
  for (const [index, id] of partIdsOf(record).entries()) {
    const text = parts[index];
    if (text === undefined) writer.remove(refusedPartsCollection, id);
    else writer.upsert(refusedPartsCollection, id, { text }, 'MERGE', () => false);
  }
  if (writes === '[]') writer.remove(record.collection, record.id);
  else writer.upsert(record.collection, record.id, { writes, parts: parts.length }, 'MERGE', () => false);
}

/** The attachments that a refused write may put into documents. */
export const attachmentsOfRefused = ({ state }: StoredDocument): readonly string[] =>
  String(valueAt(state, ['writes']) ?? valueAt(state, ['attachments'])).match(/attachment_[0-9a-f]{64}/g) ?? [];

/** The field `attachmentRights` of a record. */
export const storedRights = (rights: ReadonlyMap<string, AttachmentRight>): string => JSON.stringify([...rights]);

/** By attachment, the rights that the spoke had when the hub refused its write. */
export const rightsOfRefused = ({ state }: StoredDocument): ReadonlyMap<string, AttachmentRight> =>
  new Map(JSON.parse(String(valueAt(state, ['attachmentRights']) ?? '[]')));

function describedContent(delta: Delta): readonly Written<Described>[] {
  let last: Backfill | undefined;
  return converted(delta.operations, (operation): Described => {
    const { backfill } = operation;
    const plain = described(intentOf(operation));
    if (backfill === undefined) return plain;
    if (backfill === last) return { ...plain, backfill: 'same' };
    last = backfill;
    if (backfill.kind !== 'rewrite') return { ...plain, backfill };
    return { ...plain, backfill: { ...backfill, former: jsonFromValue(backfill.former) } };
  });
}

function contentIn(content: readonly Written<Described>[]): readonly Written[] {
  let last: Backfill | undefined;
  return converted(content, (operation) => {
    const { backfill, path } = operation;
    if (backfill === undefined) return intentIn(operation);
    if (backfill !== 'same')
      last = backfill.kind === 'rewrite' ? { ...backfill, former: valueFromJson(backfill.former, path) } : backfill;
    return { ...intentIn(operation), backfill: last };
  });
}

function intentOf(operation: WireOperation): Intent & Backfilling {
  const { observed: _, original: __, ...effect } = operation;
  if (effect.kind !== 'increment') return effect;
  return { kind: effect.kind, path: effect.path, by: amountOf(effect) };
}

function described(intent: Intent): Described {
  const named = { kind: intent.kind, path: formatKeypath(intent.path) };
  if (intent.kind === 'remove') return named;
  if (intent.kind === 'increment') return { ...named, by: intent.by };
  const marked: Described = intent.isDefault ? { ...named, isDefault: true } : named;
  if (intent.kind === 'makeMap') return marked;
  return { ...marked, value: intent.kind === 'assign' ? jsonFromValue(intent.value) : intent.base };
}

function intentIn({ kind, value, by, ...operation }: Described): Intent {
  const [path, isDefault] = [readKeypath(operation.path), operation.isDefault === true];
  switch (kind) {
    case 'assign':
      return { kind, path, value: valueFromJson(value, operation.path), isDefault };
    case 'makeMap':
      return { kind, path, isDefault };
    case 'makeCounter':
      return { kind, path, base: typeof value === 'number' ? value : undefined, isDefault };
    case 'increment':
      return { kind, path, by: Number(by) };
    case 'remove':
      return { kind, path };
  }
}

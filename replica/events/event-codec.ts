/** The event of a transaction, as text. See docs/internals/formats.md, "System collections". */
import { eventLimits } from '../../common/limits/sinks.ts';
import type { ByteReader } from '../codec/byte-reader.ts';
import { decodeDocument, encodeDocument } from '../codec/document-codec.ts';
import { readField, writeField } from '../codec/optional-fields.ts';
import { millisecondsOf } from '../crdt/clock.ts';
import type { Delta, DocumentName } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { type Write, writtenPaths } from '../crdt/written-paths.ts';
import type { ChangeEvent, EventChange } from '../events.ts';
import { eventIdOf, idDigits } from '../names/event-id.ts';
import type { ImpliedValues } from '../query/implied-values.ts';
import { fromText, readOneOf, readOptional, toText, writeOptional } from './binary-text.ts';

/** A document before a transaction that writes to it, and after it. An erased document has neither state. */
export interface AppliedChange extends DocumentName {
  readonly operations: readonly Write[];
  readonly before: DocumentState | undefined;
  readonly after: DocumentState | undefined;
  readonly isErased: boolean;
}

export interface StoredChange extends Pick<EventChange, 'collection' | 'id' | 'kind' | 'paths'> {
  readonly content: (typeof contents)[number];
  /** With `values`: the encoded documents before and after, each empty if there is none. */
  readonly values: readonly Uint8Array[];
}

export interface StoredEvent extends Omit<ChangeEvent, 'kind' | 'changes' | 'cursor'> {
  readonly changes: readonly StoredChange[];
}

export const kinds = ['created', 'updated', 'removed'] as const;
const contents = ['values', 'tooLarge', 'erased'] as const;
const undoesTag = 1;
const noDocument = new Uint8Array();

/** Whether a removal has found its document gone. Only the history takes such a change. */
export const isIdle = ({ before, after, isErased }: AppliedChange): boolean => !before && !after && !isErased;

export const kindOf = ({ before, after }: AppliedChange): EventChange['kind'] =>
  after === undefined ? 'removed' : before === undefined ? 'created' : 'updated';

export function eventOf(delta: Delta, applied: readonly AppliedChange[], withBefore: boolean): StoredEvent {
  const { author, subject, undoes } = delta;
  const room = { paths: eventLimits.valueBytes, values: eventLimits.valueBytes };
  const changes = applied.map((change) => storedChange(change, withBefore, room));
  return { id: eventIdOf(delta), time: millisecondsOf(delta.time), author, subject, undoes, changes };
}

/**
 * A change as it is stored. Once the paths or values of one change do not fit, the later changes get none either.
 * @param room the bytes that are left
 */
function storedChange(
  change: AppliedChange,
  withBefore: boolean,
  room: { paths: number; values: number },
): StoredChange {
  const { collection, id, operations, before, after, isErased } = change;
  const written = room.paths < 0 ? [] : writtenPaths(operations);
  for (const path of written) room.paths -= path.length;
  const isFull = () => room.paths < 0 || room.values < 0;
  const states = isFull() ? [] : [withBefore ? before : undefined, after];
  const values = states.map((state) => (state ? encodeDocument(state) : noDocument));
  for (const bytes of values) room.values -= bytes.length;
  const content = isErased ? 'erased' : isFull() ? 'tooLarge' : 'values';
  return { collection, id, kind: kindOf(change), paths: room.paths < 0 ? [] : written, content, values };
}

export const encodeEvent = ({ id, time, author, subject, undoes, changes }: StoredEvent): string =>
  toText((writer) => {
    writer.hex(id);
    writer.varint(time);
    for (const text of [author, subject]) writeOptional(writer, text);
    writer.varint(changes.length);
    for (const change of changes) {
      writer.string(change.collection);
      writer.text(change.id);
      writer.byte(kinds.indexOf(change.kind));
      writer.varint(change.paths.length);
      for (const path of change.paths) writer.string(path);
      writer.byte(contents.indexOf(change.content));
      if (change.content === 'values') for (const bytes of change.values) writer.sized(bytes);
    }
    if (undoes !== undefined) writeField(writer, undoesTag, () => writer.hex(undoes));
  });

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export const decodeEvent = (text: string): StoredEvent =>
  fromText(text, 'an event', (reader) => ({
    id: reader.hex(idDigits / 2),
    time: reader.varint(),
    author: readOptional(reader),
    subject: readOptional(reader),
    changes: reader.list(5, () => readChange(reader)),
    undoes: readField(reader, undoesTag, () => reader.hex(idDigits / 2)),
  }));

function readChange(reader: ByteReader): StoredChange {
  const [collection, id, kind] = [reader.string(), reader.text(), readOneOf(reader, kinds)];
  const paths = reader.list(1, () => reader.string());
  const content = readOneOf(reader, contents);
  return { collection, id, kind, paths, content, values: content === 'values' ? [reader.sized(), reader.sized()] : [] };
}

/** @throws {MalformedBytesError} @throws {UnknownFormatError} */
export function withDocuments(
  { collection, id, kind, paths, content, values }: StoredChange,
  implied: ImpliedValues,
): EventChange {
  const [before, after] = values.map((bytes) =>
    bytes.length === 0 ? undefined : implied.document(collection, id, decodeDocument(bytes)),
  );
  const change = { collection, id, kind, paths, before, after, valuesLeftOut: content !== 'values' };
  return content === 'erased' ? { ...change, isErased: true } : change;
}

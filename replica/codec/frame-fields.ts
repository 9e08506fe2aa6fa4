/** The fields at the end of a delta's frame, from format 4 on. docs/internals/codec.md, section "Deltas". */
import type { Condition, Delta } from '../crdt/delta.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { sharedName } from './shared-names.ts';
import { readOrigin } from './value-codec.ts';

export type FrameFields = Pick<Delta, 'conditions' | 'subject'>;

const tags = { conditions: 1, subject: 2 } as const;

export const noFields: FrameFields = {};

export const hasFields = ({ conditions, subject }: FrameFields): boolean =>
  conditions !== undefined || subject !== undefined;

export function writeFields(frames: ByteWriter, { conditions, subject }: FrameFields): void {
  if (conditions !== undefined) writeField(frames, tags.conditions, () => writeConditions(frames, conditions));
  if (subject !== undefined) writeField(frames, tags.subject, () => frames.string(subject));
}

/** @throws {MalformedBytesError} */
export function readFields(reader: ByteReader): FrameFields {
  const conditions = readField(reader, tags.conditions, () => reader.list(3, () => readCondition(reader)));
  return { conditions, subject: readField(reader, tags.subject, () => reader.string()) };
}

function writeField(frames: ByteWriter, tag: number, write: () => void): void {
  frames.varint(tag);
  const begun = frames.beginSized();
  write();
  frames.endSized(begun);
}

function readField<Field>(reader: ByteReader, tag: number, read: () => Field): Field | undefined {
  if (!reader.skips(tag)) return undefined;
  const outer = reader.enter(reader.count(1));
  const field = read();
  reader.leave(outer);
  return field;
}

function writeConditions(frames: ByteWriter, conditions: readonly Condition[]): void {
  frames.varint(conditions.length);
  for (const { collection, id, seen } of conditions) {
    frames.string(collection);
    frames.string(id);
    frames.varint(seen?.entries ?? 0);
    if (seen === undefined) continue;
    frames.string(seen.origin);
    frames.varint(seen.number);
  }
}

function readCondition(reader: ByteReader): Condition {
  reader.spend(conditionBytes);
  const collection = sharedName(reader.string());
  const id = reader.string();
  const entries = reader.varint();
  if (entries === 0) return { collection, id, seen: undefined };
  return { collection, id, seen: { origin: readOrigin(reader, reader.string()), number: reader.varint(), entries } };
}

/** B1. The memory of a condition, without its texts. */
const conditionBytes = 128;

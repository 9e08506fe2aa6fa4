/** The conditions on counters in a delta, from site format 6 on. See docs/internals/formats.md, "Deltas". */
import type { CounterCondition, Decrement, Minimum } from '../crdt/delta.ts';
import type { Path } from '../values/keypath.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';
import { readKeys } from './operation-codec.ts';
import { sharedName } from './shared-names.ts';
import { readNumber, writeNumber } from './value-codec.ts';

/** B1. The memory of a condition or of a minimum, without its texts. */
const itemBytes = 128;

export function writeCounterConditions(frames: ByteWriter, conditions: readonly CounterCondition[]): void {
  frames.varint(conditions.length);
  for (const { collection, id, minimums, follows } of conditions) {
    frames.string(collection);
    frames.string(id);
    frames.varint(minimums.length);
    for (const { path, min } of minimums) {
      writePath(frames, path);
      writeNumber(frames, min);
    }
    frames.varint(follows?.birth ?? 0);
    if (follows === undefined) continue;
    writePath(frames, follows.path);
    writeNumber(frames, follows.down);
  }
}

function writePath(frames: ByteWriter, path: Path): void {
  frames.varint(path.length);
  for (const key of path) frames.string(key);
}

/** @throws {MalformedBytesError} */
export const readCounterConditions = (reader: ByteReader): readonly CounterCondition[] =>
  reader.list(4, () => {
    reader.spend(itemBytes);
    const collection = sharedName(reader.string());
    const id = reader.string();
    const minimums = reader.list(2, () => readMinimum(reader));
    return { collection, id, minimums, follows: readDecrement(reader) };
  });

function readMinimum(reader: ByteReader): Minimum {
  reader.spend(itemBytes);
  return { path: readKeys(reader, reader.varint()), min: readNumber(reader) };
}

function readDecrement(reader: ByteReader): Decrement | undefined {
  const birth = reader.varint();
  return birth === 0 ? undefined : { birth, path: readKeys(reader, reader.varint()), down: readNumber(reader) };
}

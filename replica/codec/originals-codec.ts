/** H24. The originals of an undo or a completion. They are a field of its frame. */
import type { DocumentOperations, WireOperation } from '../crdt/delta.ts';
import { isMark, isSameOriginal, type Original } from '../crdt/originals.ts';
import { memoryOf } from '../values/memory-costs.ts';
import type { ByteReader } from './byte-reader.ts';
import type { ByteWriter } from './byte-writer.ts';

const tags = { none: 0, same: 1, other: 2 } as const;

export const hasOriginals = ({ operations }: DocumentOperations): boolean => operations.some((one) => one.original);

export function writeOriginals(writer: ByteWriter, documents: readonly DocumentOperations[]): void {
  let last: Original | undefined;
  for (const { operations } of documents)
    for (const { original } of operations) {
      if (original === undefined) writer.byte(tags.none);
      else if (isSameOriginal(original, last)) writer.byte(tags.same);
      else {
        writer.byte(tags.other);
        writer.varint(original.time);
        writer.text(original.mark);
        last = original;
      }
    }
}

/** @returns the documents, whose operations have their originals @throws {MalformedBytesError} */
export function readOriginals(reader: ByteReader, documents: readonly DocumentOperations[]): DocumentOperations[] {
  let original: Original | undefined;
  const completed = (operation: WireOperation): WireOperation => {
    const tag = reader.byte();
    if (tag === tags.none) return operation;
    if (tag === tags.other) {
      reader.spend(memoryOf.entry);
      original = { time: reader.varint(), mark: reader.text() };
    }
    if (tag > tags.other || !original?.time || !isMark(original.mark))
      throw reader.malformed('an original lacks its time or its mark');
    return { original, ...operation };
  };
  return documents.map((touched) => ({ ...touched, operations: touched.operations.map(completed) }));
}

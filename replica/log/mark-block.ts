/**
 * The shortened chain hashes of some positions, as tables and chunks store them: each hash, and how often it repeats
 * (P100).
 */

export interface MarkBlock {
  readonly number: number;
  /** Packed. */
  readonly bytes: Uint8Array;
}

export const blockPositions = 1_024;
const markBytes = 3;
const runBytes = markBytes + 1;
const longestRun = 255;

/** An earlier version applied the position, or its block is damaged. */
export const notStored = 0;

/** The part of a mark that a block keeps. */
export const shortMarkOf = (mark: string): number => Number.parseInt(mark.slice(0, 2 * markBytes), 16);

/** @param marks one for each position of a block */
export function packMarks(marks: Uint32Array): Buffer {
  const bytes = Buffer.alloc(marks.length * runBytes);
  let length = 0;
  let count = 0;
  for (const [index, mark] of marks.entries()) {
    count += 1;
    if (marks[index + 1] === mark && count < longestRun) continue;
    length = bytes.writeUInt8(count, bytes.writeUIntBE(mark, length, markBytes));
    count = 0;
  }
  return bytes.subarray(0, length);
}

/** The positions after the last run have the mark 0. */
export function unpackMarks(bytes: Buffer, positions = blockPositions): Uint32Array {
  const marks = new Uint32Array(positions);
  for (let at = 0, from = 0; at + runBytes <= bytes.length; at += runBytes) {
    const count = bytes.readUInt8(at + markBytes);
    marks.fill(bytes.readUIntBE(at, markBytes), from, from + count);
    from += count;
  }
  return marks;
}

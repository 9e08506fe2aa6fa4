/**
 * Sorts, compares and copies short strings of bytes where they lie, four bytes at a time and without an object for any.
 * Source: three-way radix quicksort, Bentley and Sedgewick, Fast algorithms for sorting and searching strings (1997).
 */

/** So few are sorted by insertion. */
const few = 8;

/** All functions may read so many bytes behind a string, so a buffer needs them at its end. */
export const wordBytes = 4;

/** @param starts of strings in `bytes`: each follows a byte with its length, and none begins with a shorter one */
export function sortByBytes(starts: Int32Array, bytes: DataView): void {
  /** Ranges that are left, each with the number of bytes that its strings share. */
  const left = [0, starts.length, 0];
  while (left.length > 0) {
    let depth = left.pop() ?? 0;
    let to = left.pop() ?? 0;
    let from = left.pop() ?? 0;
    for (; to - from > few; depth += wordBytes) {
      const middle = starts[(from + to) >>> 1] ?? 0;
      if (depth >= bytes.getUint8(middle)) break;
      // The bytes behind a string decide only among equal ones.
      const pivot = bytes.getUint32(middle + 1 + depth);
      let less = from;
      let greater = to;
      for (let at = from; at < greater;) {
        const start = starts[at] ?? 0;
        const word = bytes.getUint32(start + 1 + depth);
        if (word === pivot) at += 1;
        else {
          const other = word < pivot ? less++ : --greater;
          starts[at] = starts[other] ?? 0;
          starts[other] = start;
          if (word < pivot) at += 1;
        }
      }
      if (less - from > 1) left.push(from, less, depth);
      if (to - greater > 1) left.push(greater, to, depth);
      from = less;
      to = greater;
    }
    if (to - from <= few) insertAll(starts, bytes, from, to, depth);
  }
}

function insertAll(starts: Int32Array, bytes: DataView, from: number, to: number, depth: number): void {
  for (let next = from + 1; next < to; next += 1) {
    const start = starts[next] ?? 0;
    let at = next;
    for (; at > from; at -= 1) {
      const other = starts[at - 1] ?? 0;
      if (!comesBefore(bytes, start, other, sharedBytes(bytes, start, other, depth))) break;
      starts[at] = other;
    }
    starts[at] = start;
  }
}

/** The number of bytes with which two strings begin alike. @param known they share at least so many */
export function sharedBytes(bytes: DataView, one: number, other: number, known: number): number {
  const length = bytes.getUint8(one);
  for (let shared = known; shared < length; shared += wordBytes) {
    const different = bytes.getInt32(one + 1 + shared) ^ bytes.getInt32(other + 1 + shared);
    if (different !== 0) return Math.min(length, shared + (Math.clz32(different) >> 3));
  }
  return length;
}

/** @param shared their `sharedBytes` */
export const comesBefore = (bytes: DataView, one: number, other: number, shared: number): boolean =>
  shared !== bytes.getUint8(one) && bytes.getUint8(one + 1 + shared) < bytes.getUint8(other + 1 + shared);

/** It may overwrite the `wordBytes` behind the copy, too. */
export function copyBytes(from: DataView, start: number, length: number, into: DataView, at: number): void {
  for (let copied = 0; copied < length; copied += wordBytes)
    into.setInt32(at + copied, from.getInt32(start + copied, true), true);
}

export const viewOf = (bytes: Uint8Array): DataView => new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);

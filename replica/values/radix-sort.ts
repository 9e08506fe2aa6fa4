/**
 * Sorts short strings of bytes where they lie, without an object for any of them.
 * Source: three-way radix quicksort, Bentley and Sedgewick, Fast algorithms for sorting and searching strings (1997).
 */

/** So few are sorted by insertion. */
const few = 8;

/** @param starts of strings in `bytes`: each follows a byte with its length, and none begins with a shorter one */
export function sortByBytes(starts: Int32Array, bytes: Uint8Array): void {
  /** Ranges that are left, each with the number of bytes that its strings share. */
  const left = [0, starts.length, 0];
  while (left.length > 0) {
    let depth = left.pop() ?? 0;
    let to = left.pop() ?? 0;
    let from = left.pop() ?? 0;
    for (; to - from > few; depth += 1) {
      const middle = starts[(from + to) >>> 1] ?? 0;
      if (depth === bytes[middle]) break;
      const pivot = bytes[middle + 1 + depth] ?? 0;
      let less = from;
      let greater = to;
      for (let at = from; at < greater; ) {
        const start = starts[at] ?? 0;
        const byte = bytes[start + 1 + depth] ?? 0;
        if (byte === pivot) at += 1;
        else {
          const other = byte < pivot ? less++ : --greater;
          starts[at] = starts[other] ?? 0;
          starts[other] = start;
          if (byte < pivot) at += 1;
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

function insertAll(starts: Int32Array, bytes: Uint8Array, from: number, to: number, depth: number): void {
  for (let next = from + 1; next < to; next += 1) {
    const start = starts[next] ?? 0;
    let at = next;
    for (; at > from && comesBefore(bytes, start, starts[at - 1] ?? 0, depth); at -= 1)
      starts[at] = starts[at - 1] ?? 0;
    starts[at] = start;
  }
}

/** The number of bytes with which two strings begin alike. @param known they share at least so many */
export function sharedBytes(bytes: Uint8Array, one: number, other: number, known = 0): number {
  const length = bytes[one] ?? 0;
  let shared = known;
  while (shared < length && bytes[one + 1 + shared] === bytes[other + 1 + shared]) shared += 1;
  return shared;
}

/** @see sharedBytes */
export function comesBefore(bytes: Uint8Array, one: number, other: number, known = 0): boolean {
  const shared = sharedBytes(bytes, one, other, known);
  return shared !== bytes[one] && (bytes[one + 1 + shared] ?? 0) < (bytes[other + 1 + shared] ?? 0);
}

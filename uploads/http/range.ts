/**
 * Parses HTTP byte ranges. Source: RFC 9110, section 14.
 * Why not a library: range-parser takes a suffix of an empty file as satisfiable, and this route answers it with 416.
 */
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { ByteRange } from '../blobs/blobs.ts';

/**
 * @param header the value of Range
 * @returns undefined if the whole is to be sent: there is no range, not in bytes, a malformed one, or
 *   more than the whole
 */
export function rangesOf(header: string | undefined, size: number): readonly ByteRange[] | 'UNSATISFIABLE' | undefined {
  const [, list] = /^bytes=(.*)$/i.exec(header ?? '') ?? [];
  const parts = list?.split(',') ?? [];
  if (parts.length === 0 || parts.length > attachmentLimits.ranges) return undefined;
  const ranges: ByteRange[] = [];
  for (const part of parts) {
    const range = rangeOf(part, size);
    if (range === undefined) return undefined;
    if (range !== 'UNSATISFIABLE') ranges.push(range);
  }
  if (ranges.length === 0) return 'UNSATISFIABLE';
  // Overlapping ranges would make an answer larger than the file.
  return ranges.length > 1 && lengthOf(ranges) > size ? undefined : ranges;
}

function rangeOf(part: string, size: number): ByteRange | 'UNSATISFIABLE' | undefined {
  const [, first = '', last = ''] = /^\s*(\d*)-(\d*)\s*$/.exec(part) ?? [];
  if (first === '' && last === '') return undefined;
  if (first === '') {
    const length = Math.min(Number(last), size);
    return length === 0 ? 'UNSATISFIABLE' : { start: size - length, end: size - 1 };
  }
  const start = Number(first);
  if (last !== '' && Number(last) < start) return undefined;
  if (start >= size) return 'UNSATISFIABLE';
  return { start, end: last === '' ? size - 1 : Math.min(Number(last), size - 1) };
}

const lengthOf = (ranges: readonly ByteRange[]): number =>
  ranges.reduce((sum, { start, end }) => sum + end - start + 1, 0);

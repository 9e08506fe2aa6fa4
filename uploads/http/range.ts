/** Decides which parts of a file a request gets. Source: RFC 9110, section 14. */
import { parse } from 'range-parser';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import type { ByteRange } from '../blobs/blobs.ts';

/** The bit of range-parser's code that stands for a syntax error. */
const malformed = 1;

/**
 * @param header the value of Range
 * @returns undefined if the whole is to be sent: there is no range, not in bytes, a malformed one, or
 *   more than the whole
 */
export function rangesOf(header: string | undefined, size: number): readonly ByteRange[] | 'UNSATISFIABLE' | undefined {
  const { code, type, ranges } = parse(size, header ?? '');
  if (type !== 'bytes' || code & malformed || ranges.length > attachmentLimits.ranges) return undefined;
  if (ranges.length === 0) return 'UNSATISFIABLE';
  // Overlapping ranges would make an answer larger than the file.
  return ranges.reduce((sum, { start, end }) => sum + end - start + 1, 0) > size ? undefined : ranges;
}

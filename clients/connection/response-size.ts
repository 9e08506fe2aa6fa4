/**
 * Chooses the size of the bulk response to ask for. A proxy or a `fetch` that buffers is silent until the response is
 * complete, which looks like a dead connection, so the size follows the longest silence. If responses stream, that
 * silence is one round trip, so the size grows.
 */
import { bulkLimits } from '../../common/limits/bulk.ts';

const { bufferedMilliseconds, leastResponseBytes } = bulkLimits;

export interface Transfer {
  readonly bytes: number;
  readonly longestSilenceMilliseconds: number;
}

/** React Native's responses have no streams. */
export const firstResponseBytes = (): number =>
  typeof ReadableStream === 'function' && 'body' in Response.prototype ? Number.POSITIVE_INFINITY : leastResponseBytes;

export function nextResponseBytes(asked: number, { bytes, longestSilenceMilliseconds }: Transfer): number {
  if (bytes === 0) return leastResponseBytes;
  const fitting = Math.round((bytes * bufferedMilliseconds) / longestSilenceMilliseconds);
  // A quick response may just have had few rows.
  return Math.max(fitting, longestSilenceMilliseconds > bufferedMilliseconds ? leastResponseBytes : asked);
}

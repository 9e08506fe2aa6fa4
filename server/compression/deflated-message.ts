/**
 * Messages for permessage-deflate (RFC 7692). Each is compressed by itself, so none reveals a part of another, and a
 * socket needs no compressor of its own.
 */
import { constants, deflateRawSync } from 'node:zlib';
import { socketLimits } from '../../common/limits/sockets.ts';

/** The receiver adds the end of a flush again (section 7.2.1). */
const flushEndBytes = 4;

/** Whether compression is worth its time, and does not hold up other work. */
export const isWorthDeflating = ({ length }: string): boolean =>
  length >= socketLimits.leastCompressedMessageBytes && length <= socketLimits.mostCompressedMessageBytes;

export function deflated(text: string): Buffer {
  const options = { level: constants.Z_BEST_SPEED, finishFlush: constants.Z_SYNC_FLUSH };
  // A copy, as the result keeps all of zlib's output buffer.
  return Buffer.from(deflateRawSync(text, options).subarray(0, -flushEndBytes));
}

const mostBlockBytes = 0xffff;

/** Blocks without compression (RFC 1951, section 3.2.4), which may precede `deflated`. Each character is a byte. */
export function storedBlocks(bytes: string): string {
  let blocks = '';
  for (let from = 0; from < bytes.length; from += mostBlockBytes) {
    const block = bytes.slice(from, from + mostBlockBytes);
    const [low, high] = [block.length & 0xff, block.length >> 8];
    blocks += String.fromCharCode(0, low, high, low ^ 0xff, high ^ 0xff) + block;
  }
  return blocks;
}

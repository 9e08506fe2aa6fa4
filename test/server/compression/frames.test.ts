/** Compressed frames that the server writes, and fragments that it receives. */
import { constants, inflateRawSync } from 'node:zlib';
import * as fc from 'fast-check';
import { expect, it } from 'vitest';
import { httpLimits } from '../../../common/limits/http.ts';
import { deflated, storedBlocks } from '../../../server/compression/deflated-message.ts';
import { InflatedFragments } from '../../../server/compression/inflated-fragments.ts';

const lengths = fc.constantFrom(0, 1, 125, 126, 65_535, 65_536, 140_000);

it('a head of any length and a shared tail inflate as one message', async () => {
  await fc.assert(
    fc.property(lengths, fc.string({ unit: 'grapheme' }), (length, text) => {
      const [head, tail] = ['h'.repeat(length), text.repeat(20)];
      const parts = [Buffer.from(storedBlocks(head), 'latin1'), deflated(tail), Buffer.of(0, 0, 255, 255)];
      expect(String(inflateRawSync(Buffer.concat(parts), { finishFlush: constants.Z_SYNC_FLUSH }))).toBe(head + tail);
    }),
  );
});

function frame(flags: number, length: number) {
  const digits = [0, 0, 0, 0, 0, length >> 16, length >> 8, length];
  const head = length < 126 ? [0x80 | length] : length < 65_536 ? [0xfe, ...digits.slice(-2)] : [0xff, ...digits];
  return Buffer.concat([Buffer.of(flags, ...head), Buffer.alloc(4 + length, 0x81)]);
}

it('counts compressed fragments at their worst until their message ends, however the bytes arrive', async () => {
  await fc.assert(
    fc.property(lengths, lengths, fc.constantFrom(3, 100, 70_000), (first, second, size) => {
      const fragments = new InflatedFragments();
      const after = (...frames: Buffer[]) => {
        const bytes = Buffer.concat(frames);
        for (let at = 0; at < bytes.length; at += size) fragments.receive(bytes.subarray(at, at + size));
        return fragments.bytes;
      };
      const [whole, ping] = [frame(0xc1, second), frame(0x89, 5)];
      const worst = Math.min(1_032 * (first + second), httpLimits.requestBytes);
      expect(after(whole, frame(0x41, first), ping, frame(0, second))).toBe(worst);
      expect(after(frame(0x80, first), frame(0x01, second))).toBe(0);
    }),
    { numRuns: 30 },
  );
});

import { createHash } from 'node:crypto';
import { afterEach, expect, it, vi } from 'vitest';
import { Hasher } from '../../../../clients/files/hasher.ts';
import { chunksOf } from '../../../../clients/files/new-file.ts';
import { fileHashLimits } from '../../../../common/limits/file-transfers.ts';

afterEach(() => {
  vi.unstubAllGlobals();
  vi.restoreAllMocks();
});

const { appBytes, sliceBytes, turnMilliseconds, webCryptoBytes } = fileHashLimits;
const bytesOf = (outputLength: number) => createHash('shake256', { outputLength }).digest();
const hashWith = (hasher: Hasher, bytes: Uint8Array) => hasher.hash(bytes.length, chunksOf(bytes));

it.each([
  ['WebCrypto', crypto],
  ['a part of WebCrypto', { subtle: {} }],
  ['no WebCrypto', undefined],
])('gives the hash of Node with %s', async (_, platform) => {
  vi.stubGlobal('crypto', platform);

  for (const bytes of [0, 1, sliceBytes, sliceBytes + 1, 1_100_000].map(bytesOf))
    expect(await hashWith(new Hasher(undefined), bytes)).toBe(createHash('sha256').update(bytes).digest('hex'));
});

it('gives the platform no file that is too large for memory', async () => {
  const digest = vi.spyOn(crypto.subtle, 'digest');
  const native = vi.fn(() => new Uint8Array(32));

  for (const more of [0, 1]) {
    await new Hasher(undefined).begin(webCryptoBytes + more).hex();
    await new Hasher(native).begin(appBytes + more).hex();

    expect(digest).toHaveBeenCalledOnce();
    expect(native).toHaveBeenCalledOnce();
  }
});

it('on a slow engine, lets the page work after each turn, however many files it hashes', async () => {
  let now = 0;
  const turnEnds = [now];
  vi.stubGlobal('crypto', undefined);
  // Each slice looks at the clock twice, and takes a millisecond.
  vi.stubGlobal('performance', { now: () => now++ });
  const hasher = new Hasher(undefined);
  const draw = () => {
    turnEnds.push(now);
    frame = setImmediate(draw);
  };
  let frame = setImmediate(draw);

  await Promise.all(Array.from({ length: 10 }, () => hashWith(hasher, bytesOf(20 * sliceBytes))));
  clearImmediate(frame);

  const slicesByTurn = turnEnds.map((end, at) => ((turnEnds[at + 1] ?? now) - end) / 2);
  expect(Math.max(...slicesByTurn)).toBe(turnMilliseconds);
});

it.each([() => new Uint8Array(20), () => Promise.reject(new Error('not linked'))])(
  'names a wrong sha256',
  async (native) => {
    const hashed = hashWith(new Hasher(native), bytesOf(1));

    await expect(hashed).rejects.toMatchObject({ code: 'BAD_USER_INPUT', message: expect.stringMatching(/^sha256: /) });
  },
);

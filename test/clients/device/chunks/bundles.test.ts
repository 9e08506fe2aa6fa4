/** What the bundlers make of the optional chunks. */
import { expect, it } from 'vitest';
import { gzippedBytesOf, pageOf, plainChunks, withEsbuild, withVite } from '../../../../bench/device/chunks.ts';

/** Each limit is a little above the present size, so that growth is a decision. bench/aims.md has the aim. */
const mostGzippedBytes = { vite: 253_000, esbuild: 262_000 };

/** The source files of the features that have an optional chunk. */
const optionalCode = [
  /^clients\/client\/(addresses|passes)\//,
  /^clients\/client\/files\/(?!client-files)/,
  /^clients\/files\/(?!file-entries|joined)/,
  /^clients\/client\/lost\/(lost-list|verdicts)/,
  /^clients\/client\/moves\/(kept-rows|recent-operations)/,
  /^clients\/client\/mutations\/(held-numbers|number-block)/,
  /^replica\/query\/text\/(words|word-counts|folding)/,
  /^clients\/migrations\/(device\/|tanstack-writes)/,
];

it('with esbuild, the chunks of a plain app have no code of an optional feature', async () => {
  const chunks = await withEsbuild(pageOf('early.ts'));

  const all = chunks.flatMap(({ sources }) => sources);
  const plain = plainChunks(chunks).flatMap(({ sources }) => sources);
  expect(optionalCode.filter((pattern) => !all.some((source) => pattern.test(source)))).toEqual([]);
  expect(plain.filter((source) => optionalCode.some((pattern) => pattern.test(source)))).toEqual([]);
  expect(plain).toContain('clients/sync/sync-reader.ts');
  expect(gzippedBytesOf(plainChunks(chunks))).toBeLessThan(mostGzippedBytes.esbuild);
});

it('with Vite, the chunks of a plain app stay within their size', async () => {
  const plain = plainChunks(await withVite(pageOf('early.ts')));

  expect(plain.map(({ file }) => file)).toContainEqual(expect.stringContaining('second-chunk'));
  expect(gzippedBytesOf(plain)).toBeLessThan(mostGzippedBytes.vite);
});

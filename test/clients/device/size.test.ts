/** What a page downloads before its first result. chunks/bundles.test.ts has the size of all chunks. */
import { expect, it } from 'vitest';
import { firstChunks, gzippedBytesOf, pageOf, withEsbuild, withVite } from '../../../bench/device/chunks.ts';

/** Each limit is a little above the present size, so that growth is a decision. bench/aims.md has the aim. */
const mostGzippedBytes = { vite: 35_600, esbuild: 36_700, whole: 289_100 };

/** esbuild follows whole files, so one import of a constant from these would bring much of the engine along. */
const laterCode = [
  /node_modules\/(graphql|graphql-ws|@noble)\//,
  /^clients\/client\/(auto-sync\/(?!options)|mutations|queue|seen|values|watches)/,
  /^clients\/(device\/|sync\/|connection\/socket|outbox\/outbox\.ts)/,
  /^replica\/(crdt|query)\//,
];

it('the usual entry has no import(), which some builds refuse, and stays within its size', async () => {
  const chunks = await withEsbuild(pageOf('client.ts'));

  expect(chunks).toHaveLength(1);
  expect(gzippedBytesOf(chunks)).toBeLessThan(mostGzippedBytes.whole);
});

it('with Vite, the early entry starts from one script, which stays within its size', async () => {
  const first = firstChunks(await withVite(pageOf('early.ts')));

  expect(first).toHaveLength(1);
  expect(gzippedBytesOf(first)).toBeLessThan(mostGzippedBytes.vite);
});

it('with esbuild, the early entry starts without the engine and graphql-js, and stays within its size', async () => {
  const chunks = await withEsbuild(pageOf('early.ts'));

  const all = chunks.flatMap(({ sources }) => sources);
  const first = firstChunks(chunks).flatMap(({ sources }) => sources);
  expect(laterCode.filter((pattern) => !all.some((source) => pattern.test(source)))).toEqual([]);
  expect(first.filter((source) => laterCode.some((pattern) => pattern.test(source)))).toEqual([]);
  expect(first).toContain('clients/client/link/early-answers.ts');
  expect(gzippedBytesOf(firstChunks(chunks))).toBeLessThan(mostGzippedBytes.esbuild);
});

it('the early entry has all code for a list of addresses and for passes in one chunk, which no other chunk needs', async () => {
  const chunks = await withEsbuild(pageOf('early.ts'));

  const isOfList = (source: string) => /^clients\/client\/(addresses|passes)\//.test(source);
  const holders = chunks.filter(({ sources }) => sources.some(isOfList)).map(({ file }) => file);
  expect(holders).toEqual([expect.stringContaining('sites-chunk')]);
  expect(chunks.flatMap(({ imports }) => imports)).not.toContain(holders[0]);
});

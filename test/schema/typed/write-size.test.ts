import { expect, it, vi } from 'vitest';
import { limits } from '../../../common/limits.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { RequestMemory } from '../../../resolvers/request-memory.ts';
import { openApi } from '../api.ts';

const roomBytes = limits.writtenHeapShare * 512 * 2 ** 20;

/** Writes a fiftieth of the documents, as all of them take many seconds. */
async function estimateOf10000(mapOf: (document: number) => object): Promise<number> {
  await using api = await openApi(checkDefinitions({}));
  using counted = vi.spyOn(RequestMemory.prototype, 'retainWritten');
  const documents = Array.from({ length: 200 }, (_, at) => ({ readings: mapOf(at) }));
  await api.run(
    'mutation ($documents: [JSON!]!) { upsertMany(collection: "days", documents: $documents) { __typename } }',
    { documents },
  );
  expect(counted).toHaveBeenCalled();
  return 50 * counted.mock.calls.reduce((sum, [bytes]) => sum + bytes, 0);
}

const ninety = (prefix: string, value: unknown) =>
  Object.fromEntries(Array.from({ length: 90 }, (_, at) => [prefix + at, value]));

it('A heap of 512 MB takes 10,000 maps with the same 90 keys, as in 1d97a457', async () => {
  expect(await estimateOf10000(() => ninety('sensor', 1))).toBeLessThan(roomBytes);
});

it('That heap is too small if their keys differ, or hold further maps', async () => {
  expect(await estimateOf10000((document) => ninety(`day${document}sensor`, 1))).toBeGreaterThan(roomBytes);
  expect(await estimateOf10000(() => ninety('sensor', {}))).toBeGreaterThan(roomBytes);
});

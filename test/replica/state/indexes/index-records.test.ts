import { describe, expect, it, vi } from 'vitest';
import { encodeIndexRecord } from '../../../../replica/codec/index-codec.ts';
import { bytesOfPage } from '../../../../replica/query/indexes/index-pages.ts';
import { IndexRecords } from '../../../../replica/state/indexes/index-records.ts';
import { memoryTables } from '../../../../replica/table/memory.ts';

const page = { ids: Array.from({ length: 500 }, (_, id) => `${1_000 + id}`), keys: undefined, below: undefined };
const numbersUpTo = (last: number) => Array.from({ length: last }, (_, number) => number + 1);

/** Thirty pages at rest, and memory for ten. @returns a function that reads pages, and tells which the table gave */
async function openPages() {
  const table = memoryTables.begin();
  const indexRecords = numbersUpTo(30).map((number) => ({ number, bytes: encodeIndexRecord(page) }));
  await table.write({ documents: [], origins: new Map(), runs: [], indexRecords, whole: undefined });
  const records = new IndexRecords(table, 10.9 * bytesOfPage(page));
  const fromTable = vi.spyOn(table, 'indexRecord');
  return (numbers: readonly number[]) => {
    fromTable.mockClear();
    for (const number of numbers) expect(records.get(number)).toEqual(page);
    return fromTable.mock.calls.flat();
  };
}

describe('the recent pages of indexes', () => {
  it('fill all of their memory, and no more', async () => {
    const read = await openPages();
    read(numbersUpTo(10));

    expect(read(numbersUpTo(10))).toEqual([]);
    expect(read([11, 1])).toEqual([11, 1]);
  });

  it('keep a page that is read often, while others pass', async () => {
    const read = await openPages();

    expect(read(numbersUpTo(30).flatMap((number) => [1, number]))).toEqual(numbersUpTo(30));
  });
});

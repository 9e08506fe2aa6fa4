/** What the start does once to a data folder of an earlier release. */
import { expect, it } from 'vitest';
import { numberOfKey } from '../../../replica/lmdb/keys.ts';
import { sealRecord } from '../../../replica/lmdb/sealed-records.ts';
import { recordsOfIndex } from '../../../replica/state/indexes/stored-index.ts';
import { openStore } from '../../../replica/store/store.ts';
import { there } from '../../servers/there.ts';
import { golden } from '../golden/golden.ts';
import { upsert } from '../replicas.ts';
import { newPath, putRaw, rawRecords } from './folders.ts';

const open = (folder: string) => openStore({ folder, indexes: [{ collection: 'cars', path: ['colour'] }] });

const indexRecordsIn = async (folder: string) =>
  (await rawRecords(folder)).filter(({ table, key }) => table.startsWith('kept-indexes') && numberOfKey(key) > 0);

/** A folder as 0.4.0 may leave it: the header of each index is of format 3, and its page of an older one. */
async function folderWithPages(name: string): Promise<string> {
  const folder = await newPath();
  const store = await open(folder);
  await store.replica.ready;
  for (const _id of ['a', 'b', 'c']) await upsert(store, 'cars', { _id, colour: 'red' });
  await store.close();
  const value = sealRecord(Buffer.from(there(golden.formats[name], name), 'hex'));
  const pages = (await indexRecordsIn(folder)).filter(({ key }) => numberOfKey(key) % recordsOfIndex > 0);
  expect(pages.length).toBeGreaterThan(1);
  await putRaw(
    folder,
    pages.map((page) => ({ ...page, value })),
  );
  return folder;
}

it.each(['record of an index 1, a leaf', 'record of an index 2, a branch with buffers'])(
  'builds an index again that has a %s, without taking it for damage',
  async (name) => {
    const store = await open(await folderWithPages(name));
    const { replica } = store;
    await replica.ready;

    await expect.poll(() => replica.indexStatuses('cars').map(({ entries }) => entries)).toEqual([3, 3]);
    await store.close();

    expect(replica.counters.damagedIndexes).toBe(0);
  },
);

import { expect, it } from 'vitest';
import { turns } from '../../../../replica/store/machine.ts';
import { loadKept } from '../../../../replica/sync/start/start-from-disk.ts';
import { TableWriter } from '../../../../replica/sync/table-writer.ts';
import { damage, openFolder } from '../../lmdb/folders.ts';
import { openEmbedded, quiet, recentDocumentBytes, temporaryFolder, timers, upsert } from '../../replicas.ts';

/** The ids in a folder, as a start beside a site finds them; undefined if it does not use the folder's state. */
async function idsIn(path: string): Promise<readonly string[] | undefined> {
  const { tables, close } = await openFolder(path, { kind: 'EMBEDDED', namespace: 'tideline' });
  const tableWriter = new TableWriter({ tables, timers, turns, logger: quiet, intervalMilliseconds: 1_000 });
  const prefix = await loadKept({ tables, tableWriter, turns, logger: quiet, recentDocumentBytes });
  const ids = prefix && [...prefix.documents.ids('cars')];
  await tableWriter.stop();
  await close();
  return ids;
}

it('a start beside a site does not use a state with a damaged document', async () => {
  await using folder = await temporaryFolder();
  {
    await using a = await openEmbedded(folder.path);
    for (const _id of ['bmw', 'vw']) await upsert(a, 'cars', { _id, doors: 4 });
  }
  expect(await idsIn(folder.path)).toEqual(['bmw', 'vw']);
  let records = 0;
  await damage(folder.path, 'kept-states', (bytes) => {
    records += 1;
    return records === 2 ? Buffer.from(bytes.map((byte, at) => (at === bytes.length - 1 ? byte ^ 1 : byte))) : bytes;
  });
  expect(await idsIn(folder.path)).toBeUndefined();
});

it('an embedded site starts from its log if both its documents and their index are damaged', async () => {
  await using folder = await temporaryFolder();
  {
    await using a = await openEmbedded(folder.path);
    for (const _id of ['bmw', 'vw']) await upsert(a, 'cars', { _id, doors: 4 });
  }
  for (const table of ['kept-states', 'kept-indexes'])
    await damage(folder.path, table, (bytes) => bytes.subarray(0, -1));
  await using a = await openEmbedded(folder.path);
  expect(a.replica.status.documentCount).toBe(2);
});

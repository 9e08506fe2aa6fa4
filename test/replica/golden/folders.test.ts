/**
 * Data folders as earlier versions left them. An adapter that writes other bytes, or does not read these, loses what a
 * user stored: see golden.ts.
 */

import { once } from 'node:events';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, expect, it, onTestFinished } from 'vitest';
import { decodeDocument } from '../../../replica/codec/document-codec.ts';
import { removalsIn } from '../../../replica/contracts/table.ts';
import { documentValue } from '../../../replica/crdt/document.ts';
import type { DocumentState } from '../../../replica/crdt/document-node.ts';
import { identityOfFile } from '../../../replica/lmdb/file-identity.ts';
import { storeFile } from '../../../replica/lmdb/store.ts';
import type { LoadedTable } from '../../../replica/table/table.ts';
import { jsonFromValue } from '../../../replica/values/json.ts';
import { there } from '../../servers/there.ts';
import { itWithUnix } from '../../suites/platforms.ts';
import { newPath, openEmbedded, openFolder, putRaw, type RawRecord, rawRecords } from '../lmdb/folders.ts';
import { openEmbedded as openEmbeddedReplica, openOnRedis, readAll } from '../replicas.ts';
import {
  cleanMark,
  evictions,
  goldenRecords,
  head,
  journaled,
  known,
  namespaces,
  origins,
  removed,
  tableEnd,
  writeFolder,
} from './folders.ts';
import { type FolderName, golden } from './golden.ts';
import { entryIn, firstState, log } from './values.ts';

const kinds = ['EMBEDDED', 'REPLICA'] as const;

const holderKey = Buffer.from('holder');
const cleanMarkName = `meta ${Buffer.from('clean-mark').toString('hex')}`;

const nameOf = ({ table, key }: RawRecord): string => `${table} ${key.toString('hex')}`;

const jsonOf = (state: DocumentState): Record<string, unknown> =>
  JSON.parse(JSON.stringify(jsonFromValue(documentValue(state))));

/** A folder that holds the golden bytes, and has never been opened by this version. */
async function goldenFolder(name: FolderName): Promise<string> {
  const path = await newPath();
  await putRaw(path, goldenRecords(name));
  return path;
}

const shown = ({ table }: LoadedTable) =>
  table.ids('cars', '', 10).map((id) => ['cars', id, documentValue(decodeDocument(table.get('cars', id) ?? nothing))]);
const nothing = new Uint8Array();

const documents = ['audi', 'vw'].map((id) => ['cars', id, documentValue(firstState)]);

describe('golden data folders', () => {
  it.each(kinds)('%s: its golden bytes equal those that are written today', async (kind) => {
    const path = await newPath();
    await writeFolder(path, kind);

    const written = (await rawRecords(path)).map((record) => [nameOf(record), record.value.toString('hex')]);

    const expected = golden.folders[`${kind} 2`];
    // The last line of the clean mark differs from file to file.
    const lastLine = Buffer.from(`\n${await identityOfFile(join(path, storeFile))}`).toString('hex');
    expect(Object.fromEntries(written)).toEqual({ ...expected, [cleanMarkName]: expected[cleanMarkName] + lastLine });
  });

  it.each(['EMBEDDED', 'EMBEDDED 2'] as const)('%s: the golden log and table can be read', async (name) => {
    const folder = await openEmbedded(await goldenFolder(name), { namespace: namespaces.EMBEDDED });

    const loaded = there(await folder.tables.load(), 'table');

    expect([loaded.head, loaded.origins, shown(loaded)]).toEqual([head, origins, documents]);
    expect(removalsIn(loaded.table)).toEqual([removed]);
    expect(await folder.log.read(log, 0, 10)).toEqual([entryIn(1)]);
    expect(await folder.log.origins()).toEqual(origins);
    expect(await folder.log.claimOrigin({ ...cleanMark, nextSecret: 'next' })).toBe(true);
  });

  it.each(['REPLICA', 'REPLICA 2'] as const)('%s: the golden journal and table can be read', async (name) => {
    const { journal, tables } = await openFolder(await goldenFolder(name), { namespace: namespaces.REPLICA });

    const loaded = there(await tables.load(), 'table');

    const { keptFrom: _, ...end } = tableEnd;
    expect(loaded).toMatchObject({ ...end, origins });
    expect(shown(loaded)).toEqual(documents);
    expect(removalsIn(loaded.table)).toEqual([removed]);
    expect(loaded.runs).toHaveLength(1);
    expect(await journal.load()).toEqual(journaled);
    expect(await journal.known()).toEqual(known);
  });

  it.each(kinds)('%s: the golden evictions can be read; its clean mark is not of this file', async (kind) => {
    const { journal } = await openFolder(await goldenFolder(kind), { namespace: namespaces[kind], kind });

    expect(await journal.loadEvictions()).toEqual(evictions);
    expect(await journal.takeCleanMark()).toBeUndefined();
  });

  it.each(['EMBEDDED', 'EMBEDDED 2'] as const)(
    '%s: a replica shows all documents except the evicted one',
    async (name) => {
      await using replica = await openEmbeddedReplica(await goldenFolder(name));

      expect(readAll(replica, 'cars')).toEqual({ vw: jsonOf(firstState) });
    },
  );

  it.each(['REPLICA', 'REPLICA 2'] as const)('%s: a replica shows everything without its Redis', async (name) => {
    const path = await goldenFolder(name);
    await using replica = await openOnRedis({
      ...{ url: 'redis://127.0.0.1:1', name: 'ann', path },
      timing: { siteMilliseconds: 0 },
    });

    const { likes: _, ...rest } = jsonOf(firstState);
    expect(readAll(replica, 'cars')).toEqual({ vw: { ...rest, text: '' } });
    expect(readAll(replica, 'people')).toEqual({ ann: {} });
    expect(replica.replica.status).toMatchObject({ connected: false, unsent: 1 });
  });

  itWithUnix('sockets in folders')('the golden record of a holder keeps a second process out', async () => {
    const path = await goldenFolder('REPLICA');
    const holder = createServer().listen(join(path, 'holder-0123abcd.sock'));
    onTestFinished(() => void holder.close());
    await once(holder, 'listening');
    await putRaw(path, [{ table: 'meta', key: holderKey, value: Buffer.from(golden.holder, 'hex') }]);

    const second = openFolder(path, { namespace: namespaces.REPLICA });

    await expect(second).rejects.toThrow('in use by process 4711 (since 2025-12-01T00:00:00.000Z)');
  });

  it('the golden record of a holder equals the one that is written today, except for its values', async () => {
    const path = await newPath();
    await openFolder(path);

    const written = (await rawRecords(path)).find(({ key }) => key.equals(holderKey))?.value.toString();

    const withGoldenValues = written
      ?.replace(/holder-[0-9a-f]{8}/, 'holder-0123abcd')
      .replace(`"pid":${process.pid}`, '"pid":4711')
      .replace(/20\d\d-[^"]*Z/, '2025-12-01T00:00:00.000Z');
    expect(withGoldenValues).toBe(Buffer.from(golden.holder, 'hex').toString());
  });
});

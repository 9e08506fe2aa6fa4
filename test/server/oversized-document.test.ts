import { mkdtemp, readFile, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { command as exporting } from '../../cli/commands/export.ts';
import { encodeDocument } from '../../replica/codec/document-codec.ts';
import { applyOperations } from '../../replica/crdt/document.ts';
import type { Value, ValueObject } from '../../replica/values/value.ts';
import { runCommand } from '../cli/start-script.ts';
import { damage, forgetDocumentFormat } from '../replica/lmdb/folders.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { openServer, startServer } from '../servers/tideline.ts';
import { post } from './limits/requests.ts';

/** By default 16 MB of `{}`, which need a gigabyte of memory. Former versions accepted such documents. */
function oversizedDocument(objects = 5_500_000): Buffer {
  const empty: ValueObject = Object.create(null);
  const value = Array<Value>(objects).fill(empty);
  const writer = { origin: 'test', number: 1, time: 1, log: 'log', position: 1, covers: () => true };
  const state = applyOperations(
    undefined,
    [{ kind: 'assign', path: ['a'], value, floors: [], isDefault: false }],
    writer,
  );
  if (state === undefined) throw new Error('nothing was assigned');
  return Buffer.from(encodeDocument(state));
}

/** The site's own records stay, because the start reads them. */
const replaceDocuments = (folder: string, bytes: Buffer) =>
  damage(folder, 'kept-states', (stored, key) => (key.includes('__') ? stored : bytes));

it('a document that is larger than a result may be is read, pulled and exported, but not many times at once', async () => {
  await using folder = await temporaryFolder();
  const [DATA_DIR, file] = [join(folder.path, 'data'), join(folder.path, 't.ndjson')];
  const upsert = 'mutation ($d: JSON!) { upsert(collection: "t", document: $d) { __typename } }';
  {
    await using first = await openServer({ DATA_DIR });
    await first.run(upsert, { d: { _id: 'large' } });
  }
  const objects = 1_500_000;
  await replaceDocuments(DATA_DIR, oversizedDocument(objects));
  await using server = await startServer({ DATA_DIR, NODE_OPTIONS: '--max-old-space-size=1024' });
  await server.run(upsert, { d: { _id: 'small' } });
  const read = (fields: string) =>
    post('/graphql', { query: `{ document(collection: "t", id: "large") { ${fields} } }` })(server);
  const objectsIn = (text: string) => text.split('{}').length - 1;

  expect(objectsIn(await read('value fieldTypes'))).toBe(objects);
  expect(objectsIn(await post('/api/v1/replication/t/pull', {})(server))).toBe(objects);
  expect(await runCommand(exporting, 't', '--output', folder.path, '--url', server.url)).toMatchObject({ code: 0 });
  expect(objectsIn(await readFile(file, 'utf8'))).toBe(objects);
  expect((await read('value again: value')).slice(0, 1_000)).toContain('PAYLOAD_TOO_LARGE');
}, 240_000);

/** In the log of the server, which is JSON. */
const problem = 'document \\"a\\" of collection \\"t\\" does not decode';

describe('a server whose data folder has documents that are too large for any memory', () => {
  let folder: string;
  const environment = () => ({ DATA_DIR: folder, LOG_LEVEL: 'error', NODE_OPTIONS: '--max-old-space-size=1024' });

  beforeEach(async () => {
    folder = await mkdtemp(join(tmpdir(), 'tideline-oversized-'));
    {
      await using server = await openServer({ DATA_DIR: folder });
      for (const _id of ['a', 'b', 'c']) {
        const mutation =
          'mutation ($document: JSON!) { upsert(collection: "t", document: $document) { document { _id } } }';
        await server.run(mutation, { document: { _id } });
      }
    }
    await replaceDocuments(folder, oversizedDocument());
    await forgetDocumentFormat(folder);
  });
  afterEach(() => rm(folder, { recursive: true }));

  it('B1: names one of them, and reads them from the log again', async () => {
    allowLoggedError('the state in the data folder does not decode');
    await using server = await startServer(environment());
    await server.child.said(problem);
    expect(await server.run('{ documents(collection: "t") { nodes { _id } } }')).toEqual({
      documents: { nodes: [{ _id: 'a' }, { _id: 'b' }, { _id: 'c' }] },
    });
    expect(await server.stop()).toBe(0);
  }, 120_000);

  it('B1: stays up without them if the log does not reach back', async () => {
    allowLoggedError('the state in the data folder does not decode');
    await damage(folder, 'log', () => undefined);
    await using server = await startServer(environment(), false);
    await server.child.said(problem);
    await expect
      .poll(async () => (await fetch(`${server.url}/health/ready`)).json(), { timeout: 60_000 })
      .toMatchObject({ ready: false, problem: expect.stringContaining('has nothing at 1 any more') });
    expect((await server.ask('{ documents(collection: "t") { totalCount } }')).errors).toMatchObject([
      { extensions: { code: 'STORE_UNAVAILABLE' } },
    ]);
    expect(await server.stop()).toBe(0);
  }, 120_000);
});

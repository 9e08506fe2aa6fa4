/** Connections over a slow line, to a name with an IPv4 and an IPv6 address. */
import { execFile } from 'node:child_process';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it } from 'vitest';
import { temporaryFolder } from '../replica/replicas.ts';
import { startMockBucket } from '../servers/mock-bucket.ts';
import { openHub, shopDefinitions } from '../servers/sites.ts';
import { openServer, startServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { patterned, upload } from '../uploads/fixtures.ts';
import { openReceiver, secret } from './sinks/site.ts';

const byName = (url: string) => url.replace('127.0.0.1', 'localhost');
const line = (milliseconds: number) => ({
  NODE_OPTIONS: `--import=${new URL('../servers/slow-line.js', import.meta.url)}`,
  HANDSHAKE_MILLISECONDS: String(milliseconds),
});

it('a spoke links to its hub', async () => {
  await using hub = await openHub();
  const link = { HUB_URL: byName(hub.url), HUB_TOKEN: await hub.tokenOf('store-7') };

  await using spoke = await startServer({ ...line(1_000), ...link, COLLECTIONS: shopDefinitions });

  await expect.poll(async () => (await fetch(`${spoke.url}/health/ready`)).status).toBe(200);
});

const hooked = `import { collection, defineCollections, string, webhook } from 'tideline';
export default defineCollections(
  { notes: collection('Note', { text: string() }) },
  { sinks: { crm: webhook({ collections: ['notes'], urlFrom: 'HOOK_URL', secretFrom: 'HOOK_SECRET' }) } },
);`;

it('a server reaches its webhook and its bucket', async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  await writeFile(COLLECTIONS, hooked);
  await using bucket = await startMockBucket();
  const receiver = await openReceiver();
  await using server = await startServer({
    ...{ ...line(1_000), COLLECTIONS, HOOK_URL: byName(receiver.url), HOOK_SECRET: secret },
    ...{ ...bucket.environment, AWS_ENDPOINT_URL: byName(bucket.url), BLOB_STORE: 's3://files' },
  });

  await server.run('mutation { upsertNote(note: { _id: "a", text: "ahoy" }) { __typename } }');
  await upload(server, patterned(100));

  await expect.poll(receiver.ids).toEqual(['a']);
  expect(bucket.objects.size).toBe(1);
});

it('a command reaches a server that Node alone does not', async () => {
  await using server = await openServer();
  const url = byName(server.url);
  const node = (...args: string[]) => promisify(execFile)(process.execPath, args, { env: line(600) });

  await expect(node('-e', `fetch('${url}')`)).rejects.toThrow('ETIMEDOUT');
  expect((await node(join(root, 'scripts/cli.js'), 'sinks', '--url', url)).stdout).toMatch(/no sinks/i);
});

/** `npx tideline backup` and `npx tideline restore` against running servers. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, it } from 'vitest';
import { startChild } from '../servers/child.ts';
import { startMockBucket } from '../servers/mock-bucket.ts';
import { startRedis } from '../servers/redis.ts';
import { type Environment, openServer, type TestServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

async function temporaryFolder() {
  const path = await mkdtemp(join(tmpdir(), 'tideline-backup-'));
  return { path, [Symbol.asyncDispose]: () => rm(path, { recursive: true, force: true }) };
}

/** @returns its exit code and output */
async function run(command: string, args: readonly string[], environment: Environment) {
  const env = { ...process.env, REPLICA_ID: 'test', ...environment };
  const child = startChild(process.execPath, [join(root, 'scripts/cli.js'), command, ...args], { cwd: root, env });
  await new Promise((resolve) => child.process.once('close', resolve));
  return { code: child.process.exitCode, output: child.lastWords };
}

async function fill(server: TestServer): Promise<void> {
  const form = new FormData();
  form.set('file', new Blob(['a flag'], { type: 'text/plain' }), 'flag.txt');
  const response = await fetch(`${server.url}/attachments`, { method: 'POST', body: form });
  const { id }: { readonly id: string } = JSON.parse(await response.text());
  await server.run('mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }', {
    d: { _id: 'a', likes: 1, file: { $attachment: id } },
  });
  const operations = [{ replaceWithCounter: { path: 'likes' } }, { increment: { path: 'likes', by: 2 } }];
  await server.run(
    'mutation ($o: [UpdateOperation!]!) { update(collection: "notes", id: "a", operations: $o) { document { _id } } }',
    { o: operations },
  );
}

/** Everything that the backup should have, with the bytes of the attachments. */
async function contentOf(server: TestServer) {
  const documents = await server.run(
    '{ documents(collection: "notes") { nodes { value updatedAt conflicts { path } attachment(path: "file") { url sha256 } } } }',
  );
  const [, url = ''] = /"url":"([^"]+)"/.exec(JSON.stringify(documents)) ?? [];
  return { documents, file: await (await fetch(`${server.url}${url}`)).text() };
}

describe('a backup', { timeout: 180_000 }, () => {
  it('of an embedded site restores its documents and attachments, but not over another site', async () => {
    await using server = await openServer();
    await using folders = await temporaryFolder();
    const [backup, DATA_DIR] = [join(folders.path, 'backup'), join(folders.path, 'data')];
    await fill(server);
    const content = await contentOf(server);

    const written = await run('backup', [backup, '--url', server.url], { DATA_DIR: server.dataFolder });
    expect(written).toMatchObject({ code: 0, output: expect.stringContaining('1 files of attachments') });
    await server.run('mutation { remove(collection: "notes", id: "a") { ids } }');
    expect(await run('restore', [backup], { DATA_DIR })).toMatchObject({ code: 0 });

    await using restored = await openServer({ DATA_DIR });
    expect(content.file).toBe('a flag');
    expect(await contentOf(restored)).toEqual(content);
    const refused = await run('restore', [backup], { DATA_DIR });
    expect(refused).toMatchObject({ code: 1, output: expect.stringContaining('not empty') });
  });

  it('whose description is cut short is refused with the name of that file', async () => {
    await using folders = await temporaryFolder();
    await writeFile(join(folders.path, 'backup.json'), '{ "format": 1, "sto');

    const refused = await run('restore', [folders.path], { DATA_DIR: join(folders.path, 'data') });

    expect(refused).toMatchObject({ code: 1, output: expect.stringMatching(/no complete backup .* see backup\.json/) });
  });

  it('of a site in Redis restores into an empty Redis, and not beside running replicas', async () => {
    await using redis = await startRedis();
    await using folders = await temporaryFolder();
    const [backup, DATA_DIR] = [join(folders.path, 'backup'), join(folders.path, 'data')];
    const environment = { REDIS_URL: redis.url, DATA_DIR };
    let content: unknown;
    {
      await using other = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'other' });
      await fill(other);
      content = await contentOf(other);
      const written = await run('backup', [backup, '--url', other.url, '--verify', '--keep', '1'], {});
      expect(written).toMatchObject({ code: 0, output: expect.stringContaining('1 new files, verified') });
      const refused = await run('restore', [backup], environment);
      expect(refused).toMatchObject({ code: 1, output: expect.stringContaining('REDIS_URL') });
    }
    await redis.wipe();

    expect(await run('restore', [backup], environment)).toMatchObject({ code: 0 });

    await using restored = await openServer(environment);
    expect(await contentOf(restored)).toEqual(content);
  });
});

it('--keep deletes old backups from a bucket that refuses to delete an absent object', async () => {
  await using bucket = await startMockBucket();
  await using server = await openServer();
  await fill(server);
  const backUp = () => run('backup', ['s3://backups/site', '--url', server.url, '--keep', '1'], bucket.environment);
  const stores = () => [...bucket.objects.keys()].filter((key) => key.endsWith('replica.mdb'));
  expect(await backUp()).toMatchObject({ code: 0 });
  const first = stores();

  expect(await backUp()).toMatchObject({ code: 0 });

  expect(stores()).toHaveLength(1);
  expect(stores()).not.toEqual(first);
});

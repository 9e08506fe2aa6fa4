/** What a backup and a restore promise, in this process. test/cli/backup.test.ts runs the commands. */
import { existsSync } from 'node:fs';
import { appendFile, cp, mkdir, mkdtemp, readdir, readFile, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { type BackupOptions, backUp } from '../../cli/site/backup.ts';
import { BackupSource, StoreNotSent } from '../../cli/site/backup-source.ts';
import { restore } from '../../cli/site/restore.ts';
import { verifyIn } from '../../cli/site/verify.ts';
import { timers } from '../../replica/store/machine.ts';
import { openPlace } from '../../server/backup/place.ts';
import { BackupRun } from '../../server/backup/run.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { blobPath } from '../../uploads/blobs/folder.ts';
import { readSite, writeFiles } from '../releases/fixtures.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { freePort } from '../servers/free-port.ts';
import { type Proxy as RedisProxy, startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { silentLogger } from '../servers/silent-logger.ts';
import { type EmbeddedServer, type Environment, openServer, type TestServer } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { root } from '../tidy/source-files.ts';
import { sha256 } from '../uploads/blobs/contract.ts';
import { personWith } from '../uploads/people.ts';

const ADMIN_SECRET = 'the-secret-of-the-admin-of-these-tests';
const adminAt = (server: TestServer) => personWith(server, { authorization: `Bearer ${ADMIN_SECRET}` });
const options = { timers, logger: silentLogger, allowsIncomplete: false, signal: new AbortController().signal };

let scratch: string;
let folders = 0;
beforeAll(async () => {
  scratch = await mkdtemp(join(tmpdir(), 'tideline-backup-'));
});
afterAll(() => rm(scratch, { recursive: true, force: true }));

function newFolder(): string {
  folders += 1;
  return join(scratch, String(folders));
}

const configurationOf = (environment: Environment) => readConfiguration(environment, 'test', root);
const fileIn = (folder: string, content: string) => blobPath(join(folder, 'blobs'), sha256(Buffer.from(content)));

function backUpTo(target: string, url: string, environment: Environment, given: Partial<BackupOptions> = {}) {
  const server = new BackupSource(`${url}/graphql`, ADMIN_SECRET, given.signal ?? options.signal);
  const configuration = () => configurationOf(environment);
  return backUp(target, { ...options, server, configuration, waitMilliseconds: 30_000, ...given });
}

/** Meets a server as if a proxy did not pass the route for backups on. */
class WithoutRoute extends BackupSource {
  override async store(): Promise<never> {
    throw new StoreNotSent('it is hidden');
  }
}
const withoutRoute = (url: string) => ({ server: new WithoutRoute(`${url}/graphql`, ADMIN_SECRET, options.signal) });

async function verify(target: string, name?: string) {
  using place = await openPlace(target);
  return await verifyIn(place, { ...options, name });
}

/** Writes a note with a file of this content. */
async function write(server: TestServer, content: string): Promise<void> {
  const admin = adminAt(server);
  const d = { _id: content, file: { $attachment: await admin.uploaded(content) } };
  const upsert = 'mutation ($d: JSON!) { upsert(collection: "notes", document: $d) { document { _id } } }';
  expect((await admin.ask(upsert, { d })).errors).toEqual([]);
}

/** @returns the content of the file of each note, or the status of its download */
async function filesAt(environment: Environment): Promise<readonly (string | number)[]> {
  await using server = await openServer({ ...environment, ADMIN_SECRET });
  const { ask, headers } = adminAt(server);
  const { data } = await ask('{ documents(collection: "notes") { nodes { value } } }');
  const downloads = Array.from(JSON.stringify(data).matchAll(/attachment_\w+/g), async ([id]) => {
    const response = await fetch(`${server.url}/attachments/${id}`, { headers });
    return response.ok ? await response.text() : response.status;
  });
  return await Promise.all(downloads);
}

describe('an embedded site', () => {
  let server: EmbeddedServer;
  let own: Environment;
  let backup: string;
  beforeAll(async () => {
    own = { DATA_DIR: newFolder(), ADMIN_SECRET };
    {
      await using first = await openServer(own);
      await write(first, 'in the table');
    }
    server = await openServer(own, { timing: { keepMilliseconds: 3_600_000 } });
    await write(server, 'only in the log');
    backup = newFolder();
    await backUpTo(backup, server.url, own);
  });
  afterAll(() => server[Symbol.asyncDispose]());

  async function copyOfBackup(): Promise<string> {
    const copy = newFolder();
    await cp(backup, copy, { recursive: true });
    return copy;
  }

  it('is backed up to a fresh volume, and restored to another, without a change to the backup', async () => {
    const [target, DATA_DIR] = [newFolder(), newFolder()];
    for (const volume of [target, DATA_DIR]) await mkdir(join(volume, 'lost+found'), { recursive: true });

    expect(await backUpTo(target, server.url, own)).toMatchObject({ files: 2, gaps: [] });
    const before = await readdir(target, { recursive: true });
    await restore(configurationOf({ DATA_DIR }), target, options);

    expect((await readdir(target)).sort()).toEqual(['backup.json', 'blobs', 'lost+found', 'replica.mdb']);
    expect(await readdir(target, { recursive: true })).toEqual(before);
    expect(await filesAt({ DATA_DIR })).toEqual(['in the table', 'only in the log']);
  });

  const flip = async (path: string) => writeFile(path, (await readFile(path)).reverse());
  const harms = [
    ['missing', 'deleted', (path: string) => rm(path)],
    ['damaged', 'truncated', (path: string) => truncate(path, 3)],
    ['damaged', 'extended', (path: string) => appendFile(path, '!')],
    ['damaged', 'altered', flip],
  ] as const;

  it.each(harms)('is not restored, and hears that a file is %s, if that was %s', async (fault, _, harm) => {
    const files = [(copy: string) => join(copy, 'replica.mdb')];
    for (const content of ['in the table', 'only in the log']) files.push((copy) => fileIn(copy, content));
    for (const fileOf of files) {
      const [copy, outer] = [await copyOfBackup(), newFolder()];
      await harm(fileOf(copy));

      const restoring = restore(configurationOf({ DATA_DIR: join(outer, 'data') }), copy, options);

      await expect(restoring).rejects.toThrow(new RegExp(`^${fileOf(copy)}.* is ${fault}`));
      expect(existsSync(outer)).toBe(false);
      await expect(verify(copy)).rejects.toThrow(new RegExp(`^${fileOf(copy)}.* is ${fault}`));
    }
  });

  it('is restored without a lost file if that is allowed', async () => {
    const [copy, DATA_DIR] = [await copyOfBackup(), newFolder()];
    await rm(fileIn(copy, 'in the table'));

    const { gaps } = await restore(configurationOf({ DATA_DIR }), copy, { ...options, allowsIncomplete: true });

    expect(gaps).toEqual([expect.stringContaining('is missing')]);
    expect(await filesAt({ DATA_DIR })).toEqual([409, 'only in the log']);
  });

  it('is not restored under another namespace, and keeps a folder that was there', async () => {
    const DATA_DIR = newFolder();
    await mkdir(DATA_DIR);

    await expect(restore(configurationOf({ DATA_DIR, NAMESPACE: 'b' }), backup, options)).rejects.toThrow(/^NAMESPACE/);

    expect(await readdir(DATA_DIR)).toEqual([]);
  });

  it('is not backed up with the wrong server, folder or settings, and leaves nothing', async () => {
    const DATA_DIR = newFolder();
    await restore(configurationOf({ DATA_DIR }), backup, options);
    await using twin = await openServer({ DATA_DIR });
    await twin.run('mutation { remove(collection: "notes", id: "in the table") { ids } }');
    await using other = await openServer();
    const stranger = new BackupSource(`${server.url}/graphql`, undefined, options.signal);
    const cases: readonly (readonly [url: string, Environment, Partial<BackupOptions>, RegExp])[] = [
      [other.url, own, withoutRoute(other.url), /^--url: .* serves another site/],
      [twin.url, own, withoutRoute(twin.url), /^--url: .* serves another site/],
      [`http://127.0.0.1:${await freePort()}`, own, {}, /^--url: .* cannot be reached .*ECONNREFUSED/],
      [
        server.url,
        { DATA_DIR: join(scratch, 'nowhere') },
        withoutRoute(server.url),
        /^--url: .* sends no copy .* hidden$/,
      ],
      [server.url, { ...own, NAMESPACE: 'b' }, withoutRoute(server.url), /^NAMESPACE/],
      [server.url, { ...own, REDIS_URL: 'redis://127.0.0.1:1' }, withoutRoute(server.url), /^REDIS_URL: .* embedded/],
      [server.url, own, { server: stranger }, /^ADMIN_SECRET/],
    ];

    for (const [url, environment, given, problem] of cases) {
      const target = newFolder();
      await expect(backUpTo(target, url, environment, given)).rejects.toThrow(problem);
      expect(existsSync(target)).toBe(false);
    }
  });

  it('is not backed up into a data folder', async () => {
    await expect(backUpTo(server.dataFolder, server.url, {}, { keep: 1 })).rejects.toThrow('no place of backups');
  });

  it('copies each file once to one place, restores a named backup, and keeps the newest', async () => {
    await using site = await openServer({ ADMIN_SECRET });
    const [target, DATA_DIR] = [newFolder(), newFolder()];
    await write(site, 'one');
    const first = await backUpTo(target, site.url, {});
    await write(site, 'two');
    const second = await backUpTo(target, site.url, {});
    await restore(configurationOf({ DATA_DIR }), target, { ...options, name: first.name });
    const unneeded = fileIn(target, 'of no attachment');
    await cp(fileIn(target, 'one'), unneeded);

    const third = await backUpTo(target, site.url, {}, { keep: 2, verifies: true });

    expect([first.copied, second.copied, third.copied, third.deleted]).toEqual([1, 1, 0, [first.name]]);
    expect(await filesAt({ DATA_DIR })).toEqual(['one']);
    expect(await verify(target, second.name)).toEqual({ name: second.name, documents: 2, files: 2, gaps: [] });
    expect((await readdir(target)).sort()).toEqual([second.name, third.name, 'blobs', 'tideline-backups.txt']);
    expect(existsSync(unneeded)).toBe(false);
  });

  it("is backed up beside a release's backup, which still verifies, and keeps its files until it is deleted", async () => {
    const target = newFolder();
    await writeFiles(target, readSite('2786244', 'backup').backup ?? {});
    const before = await verify(target);

    await backUpTo(target, server.url, {}, { keep: 2 });

    expect(before.files).toBeGreaterThan(0);
    expect(await verify(target, 'first')).toEqual(before);
    expect(await backUpTo(target, server.url, {}, { keep: 2, verifies: true })).toMatchObject({ deleted: ['first'] });
    expect(await readdir(join(target, 'blobs'), { recursive: true })).toHaveLength(4);
  });

  it('deletes nothing while another backup runs, or if the new one does not verify', async () => {
    const target = await copyOfBackup();
    {
      using place = await openPlace(target);
      await using _ = await BackupRun.begin(place, timers);
      expect(await backUpTo(target, server.url, {}, { keep: 1 })).toMatchObject({ deleted: undefined });
    }
    await flip(fileIn(target, 'in the table'));

    await expect(backUpTo(target, server.url, {}, { keep: 1, verifies: true })).rejects.toThrow('is damaged');

    expect(existsSync(join(target, 'backup.json'))).toBe(true);
  });

  it('leaves nothing of a backup that is interrupted', async () => {
    const [target, stop] = [newFolder(), new AbortController()];
    class Interrupted extends BackupSource {
      override async *bytesOf(...asked: Parameters<BackupSource['bytesOf']>) {
        yield* super.bytesOf(...asked);
        stop.abort();
      }
    }
    const source = new Interrupted(`${server.url}/graphql`, ADMIN_SECRET, stop.signal);

    await expect(backUpTo(target, server.url, own, { server: source, signal: stop.signal })).rejects.toThrow(/abort/);

    expect(existsSync(target)).toBe(false);
  });

  it('is backed up without a file that was damaged only if that is allowed', async () => {
    allowLoggedError('the file of an attachment is damaged');
    const target = newFolder();
    await flip(fileIn(server.dataFolder, 'in the table'));
    const problem = `with the SHA-256 ${sha256(Buffer.from('in the table'))}, is missing`;

    await expect(backUpTo(target, server.url, own)).rejects.toThrow(problem);
    expect(existsSync(target)).toBe(false);

    const written = await backUpTo(target, server.url, own, { allowsIncomplete: true });
    expect(written).toMatchObject({ files: 1, gaps: [expect.stringContaining(problem)] });
  });
});

describe('a site in Redis', () => {
  const timing = { heartbeatMilliseconds: 100 };
  let redis: RedisServer;
  let way: RedisProxy;
  let a: EmbeddedServer;
  let b: EmbeddedServer;
  let own: Environment;
  beforeAll(async () => {
    redis = await startRedis({ appendOnly: false });
    way = await startProxy(redis);
    b = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'b', ADMIN_SECRET }, { timing });
    a = await openServer({ REDIS_URL: `redis://127.0.0.1:${way.port}`, REPLICA_ID: 'a', ADMIN_SECRET }, { timing });
    own = { REDIS_URL: redis.url, DATA_DIR: a.dataFolder };
  });
  afterAll(async () => {
    for (const open of [a, b, way, redis]) await open?.[Symbol.asyncDispose]();
  });

  async function restoredFiles(backup: string) {
    await using empty = await startRedis({ appendOnly: false });
    const environment = { REDIS_URL: empty.url, DATA_DIR: newFolder() };
    await restore(configurationOf(environment), backup, options);
    return await filesAt(environment);
  }

  it('has in its backup what another replica answered a moment before, with the file', async () => {
    const target = newFolder();
    await write(a, 'at a');
    await write(b, 'at b');

    expect(await backUpTo(target, a.url, own)).toMatchObject({ files: 2, gaps: [] });

    expect(await restoredFiles(target)).toEqual(['at a', 'at b']);
    expect(await backUpTo(target, a.url, own, withoutRoute(a.url))).toMatchObject({ files: 2, copied: 0 });
  });

  it('says what a replica that is cut off lacks, and backs up what it has if that is allowed', async () => {
    const target = newFolder();
    way.cut();
    await eventually('a is cut off', () => !a.tideline.replica.status.connected);
    await write(b, 'during the cut');

    await expect(backUpTo(target, a.url, own, { waitMilliseconds: 0 })).rejects.toThrow('Redis cannot be asked');
    await expect(backUpTo(target, a.url, own, { waitMilliseconds: 0, ...withoutRoute(a.url) })).rejects.toThrow(
      'lacks the last 2 transactions',
    );
    await write(a, 'journaled');
    await expect(backUpTo(target, a.url, own, { waitMilliseconds: 0 })).rejects.toThrow('in its journal');
    expect(existsSync(target)).toBe(false);

    await backUpTo(target, a.url, own, { waitMilliseconds: 0, allowsIncomplete: true });
    expect(await restoredFiles(target)).toEqual(['at a', 'at b', 'journaled']);
    const DATA_DIR = newFolder();
    await restore(configurationOf({ DATA_DIR }), target, options);
    expect(await filesAt({ DATA_DIR })).toEqual(['at a', 'at b', 'journaled']);
  });

  it('is copied from the data folder, or not at all, while its replica sends another backup', async () => {
    const hurried = { waitMilliseconds: 0, allowsIncomplete: true };
    // It waits for Redis, until its client leaves.
    const other = await fetch(`${a.url}/backup?wait=600`, { method: 'POST', headers: adminAt(a).headers });

    await expect(backUpTo(newFolder(), a.url, { DATA_DIR: newFolder() }, hurried)).rejects.toThrow('another backup');
    expect(await backUpTo(newFolder(), a.url, own, hurried)).toMatchObject({ files: 3 });

    await other.body?.cancel();
    const attempt = () => backUpTo(newFolder(), a.url, { DATA_DIR: newFolder() }, hurried);
    await expect.poll(attempt).toMatchObject({ files: 3 });
  });

  it('waits for a replica that comes back', async () => {
    const writing = backUpTo(newFolder(), a.url, own);
    way.heal();

    expect(await writing).toMatchObject({ files: 4, gaps: [] });
  });
});

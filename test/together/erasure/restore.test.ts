/** A site is restored from a backup that is older than an erasure. */
import { existsSync } from 'node:fs';
import { rename, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { WebSocket } from 'ws';
import { command as backup } from '../../../cli/commands/backup.ts';
import { command as recover } from '../../../cli/commands/recover.ts';
import { command as restore } from '../../../cli/commands/restore.ts';
import { createClient, memoryStorage } from '../../../clients/client/client.ts';
import { ErasureJob } from '../../../server/erasure/job.ts';
import { runCommand } from '../../cli/start-script.ts';
import { blockOf } from '../../guide/pages.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedis } from '../../servers/redis.ts';
import { type EmbeddedServer, type Environment, listenServer, openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { addPhoto } from './photo.ts';
import { admin, environment, idsAt, put, reaches, run, stored, system } from './site.ts';

afterEach(() => void vi.unstubAllEnvs());

/** A running site with Ada, and its first backup. */
async function backedUp(more: Environment = {}) {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  const at = (name: string) => join(folder.path, name);
  const settings = { ...environment, ...more, DATA_DIR: at('data') };
  for (const [name, value] of Object.entries(settings)) vi.stubEnv(name, value);
  const site = await openServer(settings, system);
  onTestFinished(() => site.tideline.close());
  const photo = await addPhoto(site);
  await put(site, {
    users: [{ _id: 'ada', email: 'Augusta' }, { _id: 'bob' }],
    messages: [
      { _id: 'hers', author: 'ada', text: 'Bernoulli' },
      { _id: 'his', author: 'bob' },
    ],
  });
  async function backUp() {
    const { stdout } = await runCommand(backup, at('backups'), '--url', site.url);
    return String(/Backup: (\S+),/.exec(stdout)?.[1]);
  }
  async function erase() {
    await run(site, 'mutation { erase(collection: "users", id: "ada", subject: "ada") { state } }');
    await reaches(site, 'DONE');
  }
  async function stop(movedTo?: string) {
    await site.tideline.close();
    await (movedTo ? rename(at('data'), at(movedTo)) : rm(at('data'), { recursive: true }));
  }
  const restoreWith = (...args: string[]) => runCommand(restore, at('backups'), ...args);
  return { site, settings, photo, first: await backUp(), at, backUp, erase, stop, restoreWith };
}

async function expectErased(site: EmbeddedServer) {
  expect([idsAt(site, 'users'), idsAt(site, 'messages')]).toEqual([['bob'], ['his']]);
  expect(idsAt(site, '__attachments')).toEqual([]);
  await reaches(site, 'DONE');
  expect(await tracesOf(['Lovelace', 'Augusta', 'Bernoulli'], { folders: [site.dataFolder] })).toEqual([]);
}

it('repeats the erasure of a newer backup, also for documents that had another owner or were held', async () => {
  const { site, settings, backUp, erase, stop, restoreWith } = await backedUp();
  await put(site, { messages: [{ _id: 'moved', author: 'bob', text: 'evidence' }] });
  const name = await backUp();
  await put(site, { messages: [{ _id: 'moved', author: 'ada', text: 'released' }] });
  await erase();
  const listed = '{ erasures { collection id: documentId requestedAt files } }';
  const erasures = await run(site, listed);
  const newer = await backUp();
  await stop();

  const { stdout } = await restoreWith('--name', name);

  await using restored = await openServer(settings, system);
  await expectErased(restored);
  expect(await run(restored, listed)).toEqual(erasures);
  expect(idsAt(restored, '__endedSessions')).toEqual(['ada']);
  expect(stdout).toContain(`Found 1 later erasure in the backup ${newer}`);
});

it('finds the folder that was moved aside, and no device gets the person or brings her back', async () => {
  const { site, settings, erase, stop, restoreWith } = await backedUp({ PORT: `${await freePort()}` });
  const token = await tokenOf({ sub: 'bob' });
  const storage = memoryStorage();
  const device = { url: `${site.url}/graphql`, accessToken: () => token, webSocketImpl: WebSocket, storage };
  const online = createClient({ ...device, sync: [{ collection: 'users' }] });
  await online.synced().finally(() => online.close());
  await erase();
  await stop('data.old');
  const client = createClient({ ...device, sync: [{ collection: 'users' }] });
  onTestFinished(() => client.close());
  await client.execute('mutation { upsertUser(user: { _id: "ada", name: "Lovelace" }) { __typename } }');

  await restoreWith();

  await using restored = await openServer(settings, system);
  await client.synced();
  await expectErased(restored);
  expect((await client.execute('{ users { nodes { _id } } }')).data).toEqual({ users: { nodes: [{ _id: 'bob' }] } });
});

it('serves nothing until the erasures of a list are repeated, also after a restart', async () => {
  allowLoggedError('a job has failed');
  const { settings, photo, at, stop, restoreWith } = await backedUp();
  await stop();
  await writeFile(at('erased.ndjson'), blockOf('docs/guide/backup.md', 'json').text);
  expect(await restoreWith('--erasures-from', at('erased.ndjson'))).toMatchObject({ code: 0 });
  {
    using _ = vi
      .spyOn(ErasureJob.prototype, 'run')
      .mockImplementation(() => Promise.reject(new Error('the job gets nowhere')));
    await using held = await listenServer(settings, system);
    await held.tideline.replica.ready;

    const { errors } = await held.ask('{ users { nodes { email } } }', {}, admin);

    expect(errors).toMatchObject([{ extensions: { code: 'STORE_UNAVAILABLE' } }]);
    for (const path of ['health/ready', 'events/post', 'attachments', `attachments/${photo}`])
      expect([path, (await fetch(`${held.url}/${path}`, { headers: admin })).status]).toEqual([path, 503]);
  }
  await using restored = await openServer(settings, system);
  await expectErased(restored);
});

it('keeps a person who signed up again before the backup', async () => {
  const { site, settings, at, backUp, erase, stop, restoreWith } = await backedUp();
  await erase();
  await put(site, { users: [{ _id: 'ada', name: 'anew' }] });
  await backUp();
  const data = await run(site, '{ erasures(first: 1000) { collection id: documentId requestedAt } }');
  await writeFile(at('answer.json'), JSON.stringify({ data }));
  await stop('former');

  const { stdout } = await restoreWith('--erasures-from', at('former'), '--erasures-from', at('answer.json'));

  expect(stdout.match(/Found 0 later erasures/g)).toHaveLength(2);
  await using restored = await openServer(settings, system);
  expect(stored(restored, 'users').ada).toEqual({ name: 'anew' });
});

it('refuses a bad list, names a backup that it cannot read, and skips erasures on request', async () => {
  const { settings, first, at, backUp, erase, stop, restoreWith } = await backedUp();
  await erase();
  await writeFile(at(`backups/${await backUp()}/replica.mdb`), 'damaged');
  await stop('data-staging');
  await writeFile(at('list'), '{"collection":"users","id":"ada"}\n{"collection":"__erased","id":"x"}');

  const bad = await restoreWith('--name', first, '--erasures-from', at('list'));
  expect([bad.code, bad.stderr]).toEqual([1, expect.stringMatching(/--erasures-from: .*line 2/)]);
  expect(existsSync(at('data'))).toBe(false);

  const unread = await restoreWith('--name', first);
  expect(unread.stdout).toMatch(/could not be read.*--erasures-from/s);
  expect(unread.stdout).not.toContain('data-staging');

  await rm(at('data'), { recursive: true });
  await rename(at('data-staging'), at('data.old'));
  await restoreWith('--name', first, '--skip-erasures');
  await using restored = await openServer(settings, system);
  expect(idsAt(restored, 'users')).toEqual(['ada', 'bob']);
});

describe('a site whose Redis has the only record of an erasure', () => {
  async function stoppedAfterErasure() {
    const redis = await startRedis({ appendOnly: false });
    onTestFinished(async () => await redis[Symbol.asyncDispose]());
    const site = await backedUp({ REDIS_URL: redis.url });
    await site.erase();
    await site.stop();
    return { ...site, redis };
  }

  it('reads the former Redis', async () => {
    const { redis, settings, restoreWith } = await stoppedAfterErasure();
    const REDIS_URL = `${redis.url}/1`;
    vi.stubEnv('REDIS_URL', REDIS_URL);
    const empty = await restoreWith('--erasures-from', `${redis.url.replace('//', '//default:hunter2@')}/2`);
    expect(empty).toMatchObject({ code: 1, stderr: expect.stringContaining('has no site') });
    expect(empty.stderr).not.toContain('hunter2');

    const { stdout } = await restoreWith('--erasures-from', redis.url);

    expect(stdout).toContain('Found 1 later erasure in the Redis');
    await using restored = await openServer({ ...settings, REDIS_URL }, system);
    await expectErased(restored);
  });

  it('says how to keep the erasures before Redis is emptied, and warns if it has read no later state', async () => {
    const { redis, restoreWith } = await stoppedAfterErasure();
    expect(await restoreWith()).toMatchObject({ code: 1, stderr: expect.stringContaining('--erasures-from') });
    await redis.wipe();

    const { code, stdout } = await restoreWith();

    expect([code, stdout]).toEqual([0, expect.stringContaining('whatever was erased after the backup is back')]);
  });
});

describe('a site in Redis that is lost with all its disks', () => {
  let bucket: BucketServer;
  beforeAll(async () => {
    bucket = await startBucket();
  });
  afterAll(() => bucket?.[Symbol.asyncDispose]());

  it.for(['restore', 'recover'])('%s has the erasure from the snapshots, at each replica', async (command) => {
    await using redis = await startRedis({ appendOnly: false });
    const SNAPSHOT_STORE = `s3://${bucket.name}/${command}`;
    const shared = { ...bucket.environment, SNAPSHOT_STORE, REDIS_URL: redis.url };
    const { settings, erase, stop, restoreWith } = await backedUp(shared);
    await erase();
    await stop();
    await redis.wipe();
    await using waiting = await listenServer({ ...environment, ...shared, REPLICA_ID: 'waiting' }, system);
    const firstSight = waiting.tideline.ready.then(() => idsAt(waiting, 'users'));

    expect(await (command === 'restore' ? restoreWith() : runCommand(recover))).toMatchObject({ code: 0 });

    await using restored = await openServer(settings, system);
    expect(await firstSight).toEqual(['bob']);
    for (const site of [restored, waiting]) await expectErased(site);
  });
});

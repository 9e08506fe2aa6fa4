/** The recipe of docs/guide/erasure.md on two replicas, with a real Redis, a real bucket, a spoke and a device. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { GetObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { WebSocket } from 'ws';
import { command as backup } from '../../../cli/commands/backup.ts';
import { command as erase } from '../../../cli/commands/erase.ts';
import { command as recover } from '../../../cli/commands/recover.ts';
import { createClient } from '../../../clients/client/client.ts';
import { fileStorage } from '../../../clients/storage/file-storage.ts';
import { runCommand } from '../../cli/start-script.ts';
import { blockOf } from '../../guide/pages.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { type BucketServer, startBucket } from '../../servers/bucket.ts';
import { startProxy } from '../../servers/proxy.ts';
import { type RedisServer, startRedis } from '../../servers/redis.ts';
import { openHub } from '../../servers/sites.ts';
import { openServer, type TestServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { person } from '../../uploads/people.ts';
import {
  admin,
  environment as chat,
  eraseAda,
  idsAt,
  put,
  reaches,
  remove,
  run,
  secrets,
  stored,
  system,
} from './site.ts';

const recipe = blockOf('docs/guide/erasure.md', 'ts', 'collections').text;
const siteOptions = `
  history: { days: 30 },
  sinks: { all: feed({ collections: ['users', 'messages'], before: true }) },
  spokes: { shop: { users: { write: true }, messages: { write: true } } },`;

const hasty = { timing: { ...system.timing, leaseMilliseconds: 2_000, bucketIntervalMilliseconds: 200 } };

let bucket: BucketServer;
let redis: RedisServer;
beforeAll(async () => {
  [bucket, redis] = await Promise.all([startBucket(), startRedis({ appendOnly: false })]);
  for (const [name, value] of Object.entries({ ...bucket.environment, ...secrets })) vi.stubEnv(name, value);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([bucket?.[Symbol.asyncDispose](), redis?.[Symbol.asyncDispose]()]);
});

/** Puts the bucket's objects, and each site's feed and a new backup, into a folder. */
async function collect(folder: string, sites: Readonly<Record<string, TestServer>>): Promise<void> {
  for (const Key of await bucket.keys()) {
    const object = await bucket.client.send(new GetObjectCommand({ Bucket: bucket.name, Key })).catch(() => undefined);
    await writeFile(
      join(folder, `bucket-${encodeURIComponent(Key)}`),
      (await object?.Body?.transformToByteArray()) ?? '',
    );
  }
  for (const [name, { url }] of Object.entries(sites)) {
    await writeFile(join(folder, `feed-${name}`), await (await fetch(`${url}/events/all`, { headers: admin })).text());
    expect(await runCommand(backup, join(folder, `backup-${name}`), '--url', url)).toMatchObject({ code: 0 });
  }
}

it('leaves no value of a deleted account in any folder, Redis, the bucket, a feed or a new backup', async () => {
  await using folder = await temporaryFolder();
  const [COLLECTIONS, deviceFolder] = [join(folder.path, 'collections.ts'), join(folder.path, 'device')];
  await writeFile(
    COLLECTIONS,
    recipe.replace('claim,', 'claim, feed,').replace('typeDefs:', `${siteOptions} typeDefs:`),
  );
  const environment = { ...secrets, ...bucket.environment, COLLECTIONS, SNAPSHOT_STORE: bucket.environment.BLOB_STORE };
  const timing = {
    ...system.timing,
    bucketIntervalMilliseconds: 200,
    leaseMilliseconds: 2_000,
  };
  await using hub = await openHub({ environment, system: { timing }, redisUrl: redis.url, replicas: 2 });
  await using spoke = await hub.openSpoke('store-7', { system, at: 1 });
  const ada = await person(spoke, 'ada');
  const user = {
    _id: 'ada',
    name: 'Lovelace',
    email: 'countess@example.org',
    photo: await ada.uploaded('Daguerreotype'),
  };
  await run(spoke, 'mutation ($user: UserInput!) { upsertUser(user: $user) { __typename } }', { user }, ada.headers);
  const messages = [
    { _id: 'a', author: 'ada', text: 'Bernoulli' },
    { _id: 'old', author: 'ada', text: 'Jacquard' },
    { _id: 'b', author: 'bob', reviewer: 'ada', text: 'Difference' },
  ];
  await put(hub, { messages });
  // Later snapshots may trim the log.
  expect(await tracesOf(['Bernoulli'], { redis: redis.client })).not.toEqual([]);
  await remove(hub, 'messages', 'old');
  const photo = '{ user(id: "ada") { photo { base64 } } }';
  await expect.poll(() => run(hub, photo)).toEqual({ user: { photo: { base64: btoa('Daguerreotype') } } });
  const token = await tokenOf({ sub: 'bob' });
  const syncDevice = async () => {
    const client = createClient({
      url: `${hub.url}/graphql`,
      accessToken: () => token,
      webSocketImpl: WebSocket,
      storage: fileStorage(deviceFolder),
      sync: [{ collection: 'messages' }],
    });
    await client.synced().finally(() => client.close());
  };
  const values = ['Lovelace', 'countess', 'Daguerreotype', 'Bernoulli', 'Jacquard'];
  const folders = [...[...hub.replicas, spoke].map(({ dataFolder }) => dataFolder), deviceFolder];
  const search = async () => {
    await using copies = await temporaryFolder();
    await Promise.all([syncDevice(), collect(copies.path, { hub, spoke })]);
    return await tracesOf(values, { folders: [...folders, copies.path], redis: redis.client });
  };
  let before = '';
  for (let tries = 0; tries < 5 && !before.includes('%2Flogs%2F'); tries += 1) before = (await search()).join('\n');
  for (const found of [...values, ...folders, '%2Flogs%2F', 'feed-hub', 'feed-spoke', 'backup-hub', 'backup-spoke'])
    expect(before).toContain(found);

  expect(await run(hub, 'mutation { deleteAccount }', {}, ada.headers)).toEqual({ deleteAccount: true });
  await reaches(hub, 'DONE');

  expect(await search()).toEqual([]);
  for (const at of [...hub.replicas, spoke]) {
    expect(stored(at, 'messages')).toEqual({ b: { author: 'bob', text: 'Difference' } });
    expect((await at.ask(photo, {}, ada.headers)).errors).toMatchObject([{ extensions: { code: 'UNAUTHENTICATED' } }]);
  }
});

it('the command names a replica that is cut off, whose late writes go on its return, without history', async () => {
  await using folder = await temporaryFolder();
  const COLLECTIONS = join(folder.path, 'collections.ts');
  // The app's own `erase` keeps its name.
  await writeFile(COLLECTIONS, recipe.replaceAll('deleteAccount', 'erase'));
  await using line = await startProxy(redis);
  const open = (REPLICA_ID: string, port: number) =>
    openServer({ ...secrets, COLLECTIONS, REPLICA_ID, REDIS_URL: `redis://127.0.0.1:${port}` }, system);
  await using a = await open('a', redis.port);
  await using b = await open('b', line.port);
  await put(b, { users: [{ _id: 'ada', name: 'Somerville' }], messages: [{ author: 'ada' }] });
  const words = [...blockOf('docs/guide/erasure.md', 'sh').text.trim().split(' ').slice(3), '--url', a.url];
  using _ = vi.spyOn(process, 'stdin', 'get').mockReturnValue(Readable.from(['n\n']) as typeof process.stdin);
  expect(await runCommand(erase, ...words)).toMatchObject({
    code: 1,
    stdout: expect.stringContaining('1 document of messages'),
  });
  expect(idsAt(a, 'users')).toEqual(['ada']);
  line.cut();

  const { code, stdout } = await runCommand(erase, ...words, '--yes');
  await put(b, {
    users: [{ _id: 'ada', name: 'Augusta' }],
    messages: [{ author: 'ada', text: 'Ockham' }, { _id: 'own' }],
  });
  line.heal();
  await reaches(a, 'DONE');

  expect([code, stdout]).toEqual([
    0,
    expect.stringMatching(/replica b: It finishes on its return.*backups.*BGREWRITEAOF/s),
  ]);
  for (const at of [a, b]) expect([idsAt(at, 'users'), idsAt(at, 'messages')]).toEqual([[], ['own']]);
  const places = { folders: [a.dataFolder, b.dataFolder], redis: redis.client };
  expect(await tracesOf(['Somerville', 'Augusta', 'Ockham'], places)).toEqual([]);
});

it('doctor names a document that got an erased file at a replica that was cut off', async () => {
  await using ownRedis = await startRedis({ appendOnly: false });
  await using line = await startProxy(ownRedis);
  const open = (REPLICA_ID: string, port: number) =>
    openServer({ ...chat, REPLICA_ID, REDIS_URL: `redis://127.0.0.1:${port}` }, hasty);
  await using a = await open('a', ownRedis.port);
  await using b = await open('b', line.port);
  const photo = await (await person(b, 'ada')).uploaded('Daguerreotype');
  await run(b, `mutation { upsertUser(user: { _id: "ada", photo: "${photo}" }) { __typename } }`);
  await expect.poll(() => idsAt(a, 'users')).toEqual(['ada']);
  const findings = async () => JSON.stringify(await run(a, '{ replica { inspection { documentFindings { text } } } }'));
  line.cut();
  await run(a, eraseAda);
  await reaches(a, 'WAITING');

  await run(b, `mutation { upsertMessage(message: { _id: "m", file: "${photo}" }) { __typename } }`);
  line.heal();
  await reaches(a, 'DONE');

  expect(await findings()).toContain(`The file ${photo} of messages`);
  await remove(a, 'messages', 'm');
  expect(await findings()).not.toContain(photo);
});

it('X28: a recovered copy keeps the snapshots of the original, and names them', async () => {
  await using first = await startRedis({ appendOnly: false });
  await using second = await startRedis({ appendOnly: false });
  const environment = { ...chat, ...bucket.environment, SNAPSHOT_STORE: `${bucket.environment.BLOB_STORE}-shared` };
  const keys = async () => (await bucket.keys()).filter((key) => /-shared\/.*(logs|manifests)\//.test(key));
  await using original = await openServer({ ...environment, NAMESPACE: 'twice', REDIS_URL: first.url }, hasty);
  await put(original, { users: [{ _id: 'ada' }] });
  await expect.poll(async () => (await keys()).join(), { timeout: 30_000 }).toContain('manifests/');
  const before = await keys();
  const ofCopy = { ...environment, NAMESPACE: 'twice', REDIS_URL: second.url };
  for (const [name, value] of Object.entries(ofCopy)) vi.stubEnv(name, value);
  expect(await runCommand(recover)).toMatchObject({ code: 0 });
  await using copy = await openServer(ofCopy, hasty);

  await run(copy, eraseAda);

  const places = async () => JSON.stringify(await run(copy, '{ erasures { outOfReach { place } } }'));
  await expect.poll(places, { timeout: 30_000 }).toContain(`logs/${original.tideline.replica.status.version[0]?.log}/`);
  expect(await keys()).toEqual(expect.arrayContaining(before));
});

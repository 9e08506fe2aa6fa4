/**
 * `npm run fixtures -- <commit>`: installs a release in a temporary folder, runs it, and stores what it leaves behind
 * in test/releases/<commit>. If that folder exists, it only adds what is missing: a browser profile, migrated
 * sites, the storage of devices, or a till.
 */
import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { buildClientSchema, getIntrospectionQuery, printSchema } from 'graphql';
import { adminSecret, bearer } from '../server/identity/tokens.ts';
import { startChild } from '../servers/child.ts';
import { startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { clientOf, type Environment, urlOf } from '../servers/tideline.ts';
import { eventually } from '../servers/wait.ts';
import { makeProfile } from './browser-scenario.ts';
import {
  hasFixture,
  hasProfile,
  pathOf,
  readFiles,
  type ServedSchema,
  type StoredSite,
  sitesOf,
  writePacked,
} from './fixtures.ts';
import * as jobs from './jobs.ts';
import { ExportedTypes } from './members.ts';
import { dumpRedis } from './redis-dump.ts';
import * as scenario from './scenario.ts';
import * as shops from './shops.ts';
import { surfaceOfCommand, surfaceOfFiles, surfaceOfServer } from './surface.ts';
import * as till from './till.ts';

const [release = ''] = process.argv.slice(2);
if (!/^[0-9a-f]{7,40}$/.test(release)) throw new Error('name a commit: npm run fixtures -- 2786244');
const root = await mkdtemp(join(tmpdir(), 'tideline-release-'));

const run = (command: string, args: readonly string[], environment: Environment = {}): string =>
  execFileSync(command, args, { cwd: root, env: { ...process.env, ...environment }, encoding: 'utf8' });

/** @param name of the replica and its data folder */
async function start(name: string, environment: Environment = {}) {
  const settings = { PORT: '0', REPLICA_ID: name, DATA_DIR: `data-${name}`, LOG_LEVEL: 'silent', ...environment };
  const child = startChild(process.execPath, ['scripts/start.js'], { cwd: root, env: { ...process.env, ...settings } });
  const url = await urlOf(child);
  await eventually('the release is ready', async () => (await fetch(`${url}/health/ready`)).ok);
  return {
    ...clientOf(url),
    settings,
    async folderAfter(signal: NodeJS.Signals) {
      await child.end(signal);
      return await readFiles(join(root, settings.DATA_DIR));
    },
    [Symbol.asyncDispose]: () => child.end('SIGKILL'),
  };
}

async function save(name: string, site: Omit<StoredSite, 'madeAt'>): Promise<void> {
  const { folder, backup, redis = [] } = site;
  const stored = [...Object.values({ ...folder, ...backup }), ...redis.flat()];
  if (stored.some((bytes) => Buffer.from(bytes, 'base64').includes(root)))
    throw new Error(`${name} holds a path of this machine`);
  await writePacked(release, `site-${name}`, { madeAt: Date.now(), ...site });
}

async function embedded(): Promise<void> {
  await using server = await start('embedded');
  const downloads = await scenario.fill(server);
  await server.run('mutation { evict(collection: "things", id: "evicted") { ids } }');
  const { requests, resume } = await scenario.lastRequests(server);
  const known = { answers: await scenario.record(server, requests), downloads, resume };
  await save('embedded', { ...known, folder: await server.folderAfter('SIGTERM') });
  await using again = await start('embedded');
  run('npm', ['run', '-s', 'backup', '--', 'backup', '--url', again.url], again.settings);
  await save('backup', { ...known, backup: await readFiles(join(root, 'backup')) });
}

const isSent = async (server: scenario.Served) =>
  JSON.stringify(await server.run('{ replica { connected unsent } }')).includes('"connected":true,"unsent":0');

const says = (server: scenario.Served, query: string, text: string) =>
  eventually(`${query} says ${text}`, async () => JSON.stringify(await server.run(query)).includes(text));

/** The lease of its writer has the same ending. */
const snapshotIn = ({ client }: RedisServer) =>
  eventually('a snapshot is complete', async () => {
    const keys = await client.keys('*:snapshot');
    return keys.join() === '{tideline}:snapshot';
  });

/** @returns the surface of a running replica */
async function onRedis(): Promise<readonly string[]> {
  await using redis = await startRedis();
  await using a = await start('a', { REDIS_URL: redis.url });
  await using b = await start('b', { REDIS_URL: redis.url });
  const downloads = await scenario.fill(a);
  await b.ask('{ collections { name } }', {}, { 'causality-token': (await a.ask('{ replica { id } }')).token ?? '' });

  // Replicas that are cut off make conflicts.
  await redis.stop();
  await scenario.upsert(a, 'things', { _id: 'contested', colour: 'red', shape: { corners: 4 } });
  await scenario.upsert(b, 'things', { _id: 'contested', colour: 'blue', shape: 'round' });
  for (const server of [a, b]) await scenario.update(server, 'counter', scenario.counted(100));
  await redis.restart();
  for (const server of [a, b]) await eventually('the journal is appended', () => isSent(server));
  await b.folderAfter('SIGTERM');

  await scenario.lengthenLog(a);
  await snapshotIn(redis);
  const { requests, copies, resume } = await scenario.lastRequests(a);
  const answers = await scenario.record(a, [...requests, ...copies]);
  const dump = await dumpRedis(redis.client);
  await save('redis', { redis: dump, answers, resume });
  const surface = await surfaceOfServer(a.url);

  await redis.stop();
  await scenario.upsert(a, 'things', { _id: 'journaled' });
  await scenario.update(a, 'counter', scenario.counted(1_000));
  const journaled = await scenario.record(a, requests);
  await save('replica', { redis: dump, folder: await a.folderAfter('SIGKILL'), answers: journaled, downloads });
  return surface;
}

/** Two replicas that are cut off write a value and a default for the same field. */
async function besideDefault(): Promise<void> {
  await using redis = await startRedis();
  await using a = await start('value', { REDIS_URL: redis.url });
  await using b = await start('default', { REDIS_URL: redis.url });
  await redis.stop();
  await scenario.upsert(a, 'things', { _id: 'one', colour: 'red' });
  await scenario.upsert(b, 'things', { _id: 'one', colour: 'grey', size: 1 }, 'INSERT_DEFAULT_IF_ABSENT');
  await redis.restart();
  for (const server of [a, b]) await eventually('the journal is appended', () => isSent(server));
  const query = '{ document(collection: "things", id: "one") { value conflicts { path } } }';
  await says(a, query, 'size');
  const answers = await scenario.record(a, [{ query }]);
  await save('default-conflict', {
    answers,
    folder: await a.folderAfter('SIGTERM'),
    redis: await dumpRedis(redis.client),
  });
}

async function aboveLimits(): Promise<void> {
  await using alone = await start('large');
  const requests = await scenario.fillAboveLimits(alone);
  if (requests === undefined) return;
  const answers = await scenario.record(alone, requests);
  await save('large-embedded', { answers, folder: await alone.folderAfter('SIGTERM') });
  await using redis = await startRedis();
  await using replica = await start('large-replica', { REDIS_URL: redis.url });
  await scenario.fillAboveLimits(replica);
  await snapshotIn(redis);
  await save('large-redis', {
    answers: await scenario.record(replica, requests),
    redis: await dumpRedis(redis.client),
  });
}

const shopSettings = { COLLECTIONS: 'shops.ts', SPOKE_SECRET: shops.spokeSecret };

/** A hub and a spoke that have a refused write, and have both written since their link was cut. */
async function linkedShops(): Promise<void> {
  await using hub = await start('hub', shopSettings);
  await shops.fillArticles(hub);
  await shops.fillStock(hub);
  await using link = await startProxy({ port: Number(new URL(hub.url).port) });
  const claims = ['--spoke', 'shop', '--sub', 'store-7', '--claims', '{"store":"7"}'];
  const hubToken = run('npm', ['run', '-s', 'token', '--', ...claims], shopSettings).trim();
  const linking = { HUB_URL: `http://127.0.0.1:${link.port}`, HUB_TOKEN: hubToken };
  await using spoke = await start('spoke', { COLLECTIONS: shopSettings.COLLECTIONS, ...linking });
  const hasBacklog = (count: number) => says(spoke, '{ replica { hub { backlog } } }', `"backlog":${count}}`);

  // S7. The hub refuses the creation of an id that another store has.
  link.cut();
  await shops.sell(hub, '8', 'moved');
  await scenario.upsert(spoke, 'orders', { _id: 'moved', store: '7', code: 'moved', note: 'refused' });
  await shops.sell(spoke, '7', 'sent');
  link.heal();
  await says(spoke, shops.refusedWrites, 'moved');
  await hasBacklog(0);

  link.cut();
  await shops.sell(hub, 'web', 'web');
  for (const id of ['unsent 1', 'unsent 2']) await shops.sell(spoke, '7', id);
  await scenario.upsert(spoke, 'orders', { _id: 'sent', note: 'paid' });
  await hasBacklog(3);
  const requests = [...shops.articleRequests, { query: shops.orders }, { query: shops.refusedWrites }];
  const stored = async (server: typeof hub) => ({
    definitions: shops.definitions,
    answers: await scenario.record(server, requests),
    folder: await server.folderAfter('SIGTERM'),
  });
  await save('shops-hub', { ...(await stored(hub)), settings: { SPOKE_SECRET: shops.spokeSecret } });
  await save('shops-spoke', { ...(await stored(spoke)), hubToken });
}

/** A snapshot and a log of site format 3. */
async function shopsOnRedis(): Promise<void> {
  await using redis = await startRedis();
  await using server = await start('shops', { ...shopSettings, REDIS_URL: redis.url });
  await shops.fillArticles(server);
  await scenario.lengthenLog(server);
  await snapshotIn(redis);
  await scenario.upsert(server, 'articles', { _id: 'a0', code: 'after the snapshot' });
  const answers = await scenario.record(server, shops.articleRequests);
  const folder = await server.folderAfter('SIGTERM');
  const site = { definitions: shops.definitions, answers, redis: await dumpRedis(redis.client) };
  await save('shops-redis', site);
  await save('shops-replica', { ...site, folder });
}

/** A site of format 5, whose documents `tideline migrate` has changed. */
async function migratedSite(name: string, redis?: RedisServer): Promise<void> {
  const settings = { COLLECTIONS: 'jobs.ts', ...(redis && { REDIS_URL: redis.url }) };
  await writeFile(join(root, settings.COLLECTIONS), jobs.unmigratedDefinitions);
  await using former = await start(name, settings);
  await jobs.fillJobs(former);
  const { token: beforeMigration } = await former.ask('{ replica { id } }');
  await former.folderAfter('SIGTERM');

  await writeFile(join(root, settings.COLLECTIONS), jobs.migratedDefinitions);
  await using server = await start(name, settings);
  run(process.execPath, ['scripts/cli.js', 'migrate', 'jobs', '--url', server.url], server.settings);
  if (redis) {
    await scenario.lengthenLog(server);
    await snapshotIn(redis);
  }
  await scenario.upsert(server, 'jobs', { _id: 'tap', contact: 'Grace Hopper' });
  const answers = await scenario.record(server, jobs.migratedRequests);
  const site = { definitions: jobs.migratedDefinitions, answers, ...(beforeMigration && { beforeMigration }) };
  const folder = await server.folderAfter('SIGTERM');
  const stored = redis && { redis: await dumpRedis(redis.client) };
  await save(name, { ...site, ...stored, folder });
  if (stored) await save('migrated-redis', { ...site, ...stored });
}

async function migratedSites(): Promise<void> {
  await migratedSite('migrated-embedded');
  await using redis = await startRedis();
  await migratedSite('migrated-replica', redis);
}

async function device(kind: jobs.StorageKind): Promise<void> {
  await writeFile(join(root, 'device.ts'), jobs.deviceDefinitions);
  await using server = await start(`device-${kind}`, { ...jobs.deviceSettings, COLLECTIONS: 'device.ts' });
  await using link = await startProxy({ port: Number(new URL(server.url).port) });
  const folder = join(root, `storage-${kind}`);
  const client = await jobs.openJobsClient({ source: root, folder, kind, url: `http://127.0.0.1:${link.port}` });
  await jobs.useDevice(client, kind, () => link.cut()).finally(() => client.close());
  const site: StoredSite = {
    madeAt: Date.now(),
    definitions: jobs.deviceDefinitions,
    settings: jobs.deviceSettings,
    answers: [],
    folder: await server.folderAfter('SIGTERM'),
  };
  await writePacked(release, `device-${kind}`, { site, folder: await readFiles(folder) });
}

/** The server as its admin sees it. */
function asAdmin(server: scenario.Served): scenario.Served {
  const ask: scenario.Served['ask'] = (query, variables) => server.ask(query, variables, bearer(adminSecret));
  async function runAsAdmin(query: string, variables?: object) {
    const { data, errors } = await ask(query, variables);
    if (errors.length > 0) throw new Error(JSON.stringify(errors));
    return data;
  }
  return { url: server.url, ask, run: runAsAdmin };
}

const tillSettings = { COLLECTIONS: 'till.ts', ADMIN_SECRET: adminSecret };

async function tillAnswers(server: scenario.Served) {
  const requests = till.requests.map((request) => ({ ...request, headers: bearer(adminSecret) }));
  return { definitions: till.definitions, answers: await scenario.record(server, requests) };
}

/** A hub of format 6, its spoke with the keys of passes, and a device with a pass and reserved numbers. */
async function linkedTill(): Promise<void> {
  const hubSettings = { ...till.hubSettings, ADMIN_SECRET: adminSecret };
  await using hub = await start('till-hub', { ...tillSettings, ...hubSettings });
  await till.fillProducts(asAdmin(hub));
  const command = ['scripts/cli.js', 'token', '--spoke', 'shop', '--sub', 'store-7'];
  const hubToken = run(process.execPath, command, hub.settings).trim();
  const linking = { HUB_URL: hub.url, HUB_TOKEN: hubToken };
  await using spoke = await start('till-spoke', { ...tillSettings, ...till.settings, ...linking });
  await says(asAdmin(spoke), till.products, 'tea');

  await using link = await startProxy({ port: Number(new URL(spoke.url).port) });
  const folder = join(root, 'storage-till');
  const place = { source: root, folder, url: `http://127.0.0.1:${link.port}` };
  const client = await till.openTill({ ...place, accessToken: jobs.annsToken });
  await till.useTill(client, () => link.cut()).finally(() => client.close());
  await says(asAdmin(hub), till.receipts, 'sent');

  const stored = async (server: typeof hub, settings: Environment) => ({
    madeAt: Date.now(),
    settings: { ...settings, ADMIN_SECRET: adminSecret },
    ...(await tillAnswers(server)),
    folder: await server.folderAfter('SIGTERM'),
  });
  await writePacked(release, 'till', {
    spoke: { ...(await stored(spoke, till.settings)), hubToken },
    hub: await stored(hub, hubSettings),
    folder: await readFiles(folder),
  });
}

/** A snapshot and a log of format 6. */
async function tillOnRedis(): Promise<void> {
  await using redis = await startRedis();
  await using server = await start('till', { ...tillSettings, ...till.settings, REDIS_URL: redis.url });
  const admin = asAdmin(server);
  await till.fillProducts(admin);
  await scenario.lengthenLog(admin);
  await snapshotIn(redis);
  await admin.run(till.sale(1, 0));
  const site = { settings: { ...till.settings, ADMIN_SECRET: adminSecret }, ...(await tillAnswers(server)) };
  const folder = await server.folderAfter('SIGTERM');
  const dump = await dumpRedis(redis.client);
  await save('till-redis', { ...site, redis: dump });
  await save('till-replica', { ...site, redis: dump, folder });
}

/** @returns none if the release refuses the definitions */
async function schemasOf(definitions: string): Promise<readonly ServedSchema[]> {
  await writeFile(join(root, 'served.ts'), definitions);
  await using server = await start('schema', { COLLECTIONS: 'served.ts' }).catch(() => undefined);
  if (server === undefined) return [];
  const introspection = JSON.parse(JSON.stringify(await server.run(getIntrospectionQuery({ oneOf: true }))));
  return [{ definitions, sdl: printSchema(buildClientSchema(introspection)) }];
}

function commands(): readonly string[] {
  const program = 'dist/cli/main.js';
  const [, listed = ''] = run(process.execPath, [program, '--help']).split(/\nCommands:\n|\n {2}help /);
  return Array.from(listed.matchAll(/^ {2}([a-z-]+)/gm)).flatMap(([, name = '']) =>
    surfaceOfCommand(name, run(process.execPath, [program, name, '--help'])),
  );
}

async function serverFixtures(): Promise<void> {
  await mkdir(pathOf(release), { recursive: true });
  const sample = await readFile(join(root, 'collections.ts'), 'utf8');
  await writePacked(release, 'collections', sample);
  await writePacked(release, 'schemas', [...(await schemasOf(sample)), ...(await schemasOf(scenario.takenNames))]);
  using types = new ExportedTypes(root);
  await writePacked(release, 'members', types.paths());
  await embedded();
  const surface = new Set([...surfaceOfFiles(root), ...commands(), ...(await onRedis())]);
  await writeFile(pathOf(release, 'surface.txt'), `${[...surface].sort().join('\n')}\n`);
  await besideDefault();
  await aboveLimits();
  if (surface.has('setting HUB_URL')) {
    await writeFile(join(root, shopSettings.COLLECTIONS), shops.definitions);
    await linkedShops();
    await shopsOnRedis();
  }
}

try {
  execFileSync('git', ['archive', '--output', join(root, 'release.tar'), release]);
  run('tar', ['-xf', 'release.tar']);
  run('npm', ['ci', '--ignore-scripts', '--prefer-offline']);
  run(process.execPath, ['scripts/build.js']);
  if (!hasFixture(release, 'site-default-conflict')) await serverFixtures();
  const has = (path: string) => existsSync(join(root, path));
  if (has('replica/migration') && !sitesOf(release).includes('migrated-redis')) await migratedSites();
  const kinds = has('clients/encryption') ? jobs.storageKinds : has('clients/client') ? (['scoped'] as const) : [];
  for (const kind of kinds) if (!hasFixture(release, `device-${kind}`)) await device(kind);
  if (has('server/passes') && !hasFixture(release, 'till')) {
    await writeFile(join(root, tillSettings.COLLECTIONS), till.definitions);
    await tillOnRedis();
    await linkedTill();
  }
  if (has('clients/tanstack-db') && !hasProfile(release))
    await writePacked(release, 'browser', await makeProfile(root, (settings) => start('browser', settings)));
} finally {
  await rm(root, { recursive: true });
}

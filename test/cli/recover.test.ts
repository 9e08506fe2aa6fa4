/** The loss of Redis and of all replicas, with a real Redis and a real bucket. */
import { DeleteObjectCommand, ListObjectsV2Command, PutObjectCommand } from '@aws-sdk/client-s3';
import { afterAll, beforeAll, expect, it, vi } from 'vitest';
import { command as doctor } from '../../cli/commands/doctor.ts';
import { command } from '../../cli/commands/recover.ts';
import { collection, counter, defineCollections, sequence, sink, string } from '../../definitions/language.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { diagnoseBucket, type LogState } from '../../server/inspection/snapshot-findings.ts';
import { serve } from '../../server/process/server.ts';
import { openSystem } from '../../server/system.ts';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { blocksOf } from '../guide/pages.ts';
import { admin, idsIn, openSite, type Site, user } from '../server/sinks/site.ts';
import { asUser, errorsOf, order, secrets } from '../server/sites/shop.ts';
import { addIssue, joinWorkspace, team } from '../server/telemetry/team.ts';
import { type BucketServer, startBucket } from '../servers/bucket.ts';
import { startProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { openHub } from '../servers/sites.ts';
import { there } from '../servers/there.ts';
import { clientOf, type Environment } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { runCommand } from './start-script.ts';

let bucket: BucketServer;
let redis: RedisServer;
beforeAll(async () => {
  [bucket, redis] = await Promise.all([startBucket(), startRedis({ appendOnly: false })]);
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
});
afterAll(async () => {
  vi.unstubAllEnvs();
  await Promise.all([bucket?.[Symbol.asyncDispose](), redis?.[Symbol.asyncDispose]()]);
});

const timing = {
  heartbeatMilliseconds: 50,
  retryMilliseconds: [20, 50],
  leaseMilliseconds: 1_000,
  bucketIntervalMilliseconds: 100,
} as const;

const tickets = collection('Ticket', { code: string({ unique: true }), number: sequence(), views: counter() });

/** Snapshots and attachments share one prefix. */
const settingsOf = (NAMESPACE: string) => ({
  ...bucket.environment,
  SNAPSHOT_STORE: bucket.environment.BLOB_STORE,
  REDIS_URL: redis.url,
  NAMESPACE,
});

function recover(settings: Environment) {
  for (const [name, value] of Object.entries(settings)) vi.stubEnv(name, value);
  return runCommand(command);
}

const refusal = (text: string) => ({ code: 1, stderr: expect.stringContaining(text) });

/** Only a slow machine prints these. */
const progress = /^(loading the snapshot|building indexes|reading the log): .*\n/gm;

/** Without the times, counts and names that differ from run to run. */
const inGeneral = (output: string) => output.replace(progress, '').replace(/logs\/\S+|\d[\d,:.TZ-]*/g, '…');

const [usualOutput, outputWithDamage] = blocksOf('docs/guide/snapshots.md')
  .filter(({ language }) => language === 'text')
  .map(({ text }) => inGeneral(text));

async function keysUnder(prefix: string): Promise<readonly string[]> {
  const list = new ListObjectsV2Command({ Bucket: bucket.name, Prefix: `site/${prefix}` });
  return ((await bucket.client.send(list)).Contents ?? []).flatMap(({ Key }) => Key ?? []);
}

/** Waits until the bucket has a generation with all writes so far. @returns the name of the newest generation */
async function stored({ replica }: Pick<Site, 'replica'>, namespace: string): Promise<string> {
  const position = there(replica.status.version[0], 'a head').position;
  await expect.poll(() => replica.status.snapshot?.position).toBeGreaterThanOrEqual(position);
  return there((await keysUnder(`${namespace}/manifests/`)).at(-1)?.split('_').at(-1), 'a generation');
}

async function lose(site: Site): Promise<void> {
  await site.close();
  await redis.client.flushall();
}

const addTicket = (id: string, code = id) =>
  `mutation { upsertTicket(ticket: { _id: "${id}", code: "${code}" }) { ticket { number } } }`;

it('N3: a recovered site has its documents, rules, files, keys and cursors, at two replicas', async () => {
  const settings = settingsOf('whole');
  const delivered: string[] = [];
  const mail = sink({ collections: ['issues'], handleBatch: async (events) => void delivered.push(...idsIn(events)) });
  const definitions = defineCollections({ ...team, tickets }, { sinks: { mail } });
  const visit = ({ url }: Site) =>
    clientOf(url).ask(
      'mutation { updateTicket(id: "t1", increment: { views: 5 }) { ticket { views } } }',
      {},
      { ...admin, 'idempotency-key': 'visit 1' },
    );
  const lost = await openSite(definitions, settings, { timing });
  await joinWorkspace(lost, 'ada');
  await lost.run(addIssue('before'), await user('ada'));
  await lost.run(addTicket('t1'));
  const { token = '', errors } = await visit(lost);
  expect(errors).toEqual([]);
  const body = new FormData();
  body.set('file', new Blob(['a plan']), 'plan.txt');
  const upload = await fetch(`${lost.url}/attachments`, { method: 'POST', headers: admin, body });
  const [attachment] = there(/attachment_[0-9a-f]+/.exec(await upload.text()), 'an id');
  await expect.poll(() => lost.status()).toMatchObject({ waiting: 0 });
  // The newest generation begins after the token.
  await stored(lost, 'whole');
  const writtenAt = Date.now();
  await lost.run(addTicket('t2'));
  await stored(lost, 'whole');
  await redis.client.config('SET', 'maxmemory', '500000000');
  await expect.poll(lost.metrics).toContain('\ntideline_redis_limit_bytes 500000000\n');
  await expect.poll(lost.metrics).toContain('\ntideline_snapshot_age_seconds 0\n');
  expect(await recover(settings)).toMatchObject(refusal('that Redis has a site under this NAMESPACE'));
  await lose(lost);
  const lostAt = Date.now();

  const { stdout } = await recover(settings);

  expect(inGeneral(stdout)).toBe(usualOutput);
  const reaches = Date.parse(/Recovered 5 documents, with all writes up to (.+)/.exec(stdout)?.[1] ?? '');
  expect(reaches).toBeGreaterThanOrEqual(writtenAt);
  expect(reaches).toBeLessThanOrEqual(lostAt);
  expect(await redis.client.hget('{whole}:log', 'format')).toBe('6');
  const [a, b] = [await openSite(definitions, settings, { timing }), await openSite(definitions, settings, { timing })];
  expect((await visit(a)).errors).toEqual([]);
  expect(await a.run('{ ticket(id: "t1") { views } }', { ...admin, 'causality-token': token })).toEqual({
    ticket: { views: 5 },
  });
  expect(await b.run(addTicket('t3'))).toEqual({ upsertTicket: { ticket: { number: 3 } } });
  const duplicate = await clientOf(a.url).ask(addTicket('t4', 't1'), {}, admin);
  expect(duplicate.errors).toMatchObject([{ extensions: { code: 'NOT_UNIQUE' } }]);
  await b.run(addIssue('after'), await user('ada'));
  const issuesOf = async (name: string) => a.run('{ issues { nodes { _id } } }', await user(name));
  await expect.poll(() => issuesOf('ada')).toEqual({ issues: { nodes: [{ _id: 'after' }, { _id: 'before' }] } });
  expect(await issuesOf('eve')).toEqual({ issues: { nodes: [] } });
  expect(await (await fetch(`${b.url}/attachments/${attachment}`, { headers: admin })).text()).toBe('a plan');
  await expect.poll(() => delivered).toEqual(['before', 'after']);
  await stored(a, 'whole');
  expect((await runCommand(doctor, '--url', a.url)).stdout).toContain('✓ The newest snapshot in s3://');
});

it('N3: names a damaged chunk and takes the generation before, while an empty replica waits', async () => {
  const settings = settingsOf('damaged');
  const lost = await openSite(defineCollections({ tickets }), settings, { timing });
  await lost.run(addTicket('t1'));
  await stored(lost, 'damaged');
  await lost.run(addTicket('t2'));
  const newest = await stored(lost, 'damaged');
  await lose(lost);
  const Key = (await keysUnder('damaged/logs/')).find((key) => key.endsWith(`${newest}/0`));
  await bucket.client.send(new PutObjectCommand({ Bucket: bucket.name, Key, Body: 'rot' }));
  const configuration = readConfiguration(
    { ...settings, DATA_DIR: '', REDIS_IS_DURABLE: 'true', PORT: '0' },
    'test',
    root,
  );
  const system = openSystem('silent');
  const warn = vi.fn();
  const logger = Object.assign(system.logger, { warn });
  const waiting = await serve(configuration, { ...system, logger, timing });
  try {
    const health = async () => (await fetch(`${waiting.url}/health/ready`)).text();
    await expect.poll(health).toContain('run npx tideline recover');
    expect(JSON.stringify(warn.mock.calls)).toContain('run npx tideline recover');
    for (const [name, value] of Object.entries(settings)) vi.stubEnv(name, value);
    expect((await runCommand(doctor, '--url', waiting.url)).stdout).toMatch(/✗ .*Redis has lost the site/);

    const { stdout } = await recover(settings);

    expect(inGeneral(stdout)).toContain(outputWithDamage);
    expect(stdout).toContain(`${newest}/0 is damaged`);
    expect(stdout).toContain('Recovered 1 document,');
    await waiting.ready;
    expect(waiting.replica.status.documentCount).toBe(1);
  } finally {
    await waiting.close();
  }
});

it('N3: begins no site with a part of its documents, or without a snapshot', async () => {
  const settings = settingsOf('ruined');
  expect(await recover({ ...settings, SNAPSHOT_STORE: '' })).toMatchObject(refusal('SNAPSHOT_STORE: name the bucket'));
  expect(await recover(settings)).toMatchObject(refusal('has no snapshot of this NAMESPACE'));
  const lost = await openSite(defineCollections({ tickets }), settings, { timing });
  await lost.run(addTicket('t1'));
  await stored(lost, 'ruined');
  await lose(lost);
  for (const Key of await keysUnder('ruined/logs/'))
    if (Key.endsWith('/0')) await bucket.client.send(new DeleteObjectCommand({ Bucket: bucket.name, Key }));

  const run = await recover(settings);

  expect(run).toMatchObject(refusal('is whole, so nothing was recovered'));
  expect(run.stdout).toMatch(/the chunk logs\/\S+\/0 is gone/);
  expect(await redis.client.keys('*ruined*')).toEqual([]);
});

it('Doctor finds a bucket that is away, and a snapshot that has lacked writes for long', async () => {
  await using proxy = await startProxy(bucket);
  const address = parseBucketAddress(`s3://${bucket.name}/site`, {
    AWS_ENDPOINT_URL: `http://127.0.0.1:${proxy.port}`,
  });
  const kindAfter = async (hours: number, log: LogState) =>
    (await diagnoseBucket(address, 'examined', log, Date.now() + hours * 3_600_000)).kind;
  expect(await kindAfter(0, 'GROWN')).toBe('advice');
  await bucket.client.send(new PutObjectCommand({ Bucket: bucket.name, Key: 'site/examined/manifests/1', Body: '1' }));

  expect(await kindAfter(0, 'GROWN')).toBe('good');
  expect(await kindAfter(2, 'UNCHANGED')).toBe('good');
  expect(await kindAfter(2, 'GROWN')).toBe('fault');
  proxy.cut();
  expect(await kindAfter(0, 'UNCHANGED')).toBe('fault');
});

it('N3: a hub and a spoke that are both recovered link again, and count each write once', async () => {
  const siteOf = (name: string) => ({ environment: { ...settingsOf(name), ...secrets }, system: { timing } });
  const sell = 'mutation { updateOrder(id: "tea", increment: { quantity: 1 }) { __typename } }';
  const ada = await asUser('ada');
  const lostHub = await openHub(siteOf('hub'));
  await order(lostHub, 'tea', '7');
  const lostSpoke = await lostHub.openSpoke('store-7', siteOf('spoke'));
  expect(await errorsOf(lostSpoke, sell, ada)).toEqual([]);
  await expect.poll(() => lostSpoke.tideline.replica.hub.status?.backlog.transactions).toBe(0);
  lostSpoke.link.cut();
  for (const site of [lostHub, lostSpoke]) expect(await errorsOf(site, sell, ada)).toEqual([]);
  await Promise.all([stored(lostHub.tideline, 'hub'), stored(lostSpoke.tideline, 'spoke')]);
  for (const site of [lostSpoke, lostHub]) await site[Symbol.asyncDispose]();
  await redis.client.flushall();

  for (const name of ['hub', 'spoke']) expect(await recover(settingsOf(name))).toMatchObject({ code: 0 });

  await using hub = await openHub(siteOf('hub'));
  await using spoke = await hub.openSpoke('store-7', siteOf('spoke'));
  expect(await errorsOf(spoke, sell, ada)).toEqual([]);
  for (const site of [hub, spoke])
    await expect
      .poll(async () => (await site.ask('{ order(id: "tea") { quantity } }', {}, ada)).data)
      .toEqual({ order: { quantity: 4 } });
});

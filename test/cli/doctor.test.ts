/** `tideline doctor` beside real Redis servers. */

import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, it, onTestFinished } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { collection, defineCollections, string, webhook } from '../../definitions/language.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { diagnose, judgeInfo, judgeSettings } from '../../server/inspection/diagnosis.ts';
import { judgeRoom } from '../../server/inspection/snapshot-findings.ts';
import { quiet, temporaryFolder } from '../replica/replicas.ts';
import { adminSecret } from '../server/identity/tokens.ts';
import { closed, replicaAt, soon } from '../server/sites/watched.ts';
import { forgetShapes } from '../server/upgrades/shapeless-site.ts';
import { startChild } from '../servers/child.ts';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { startRedis } from '../servers/redis.ts';
import { openHub, shopDefinitions } from '../servers/sites.ts';
import { type Environment, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';

/** Runs it as beside a server with these settings. */
async function runDoctor(settings: Environment, url: string, command = 'doctor') {
  const env = { ...process.env, ...settings, NO_COLOR: '1' };
  const args = [join(root, 'scripts/cli.js'), command, '--url', url];
  const child = startChild(process.execPath, args, { cwd: root, env });
  await new Promise((ended) => child.process.once('close', ended));
  return { code: child.process.exitCode, output: child.lastWords };
}

it('D12: the log and doctor name the documents that a new required field hides', async () => {
  await using folder = await temporaryFolder();
  const settings = { COLLECTIONS: join(folder.path, 'collections.ts'), DATA_DIR: join(folder.path, 'data') };
  {
    await using before = await openServer({ DATA_DIR: settings.DATA_DIR });
    await before.run('mutation { upsert(collection: "jobs", document: { _id: "old" }) { __typename } }');
    await forgetShapes(before.tideline.replica);
  }
  const jobs =
    "t.collection('Job', { title: t.string({ required: true }), rank: t.int({ required: true, default: 3 }) })";
  const source = `import * as t from 'tideline'; export default t.defineCollections({ jobs: ${jobs} }, { api: { nonNull: true } });`;
  await writeFile(settings.COLLECTIONS, source);
  const warnings: unknown[] = [];
  await using server = await openServer(settings, {
    logger: { ...quiet, warn: (_, text) => void warnings.push(text) },
  });
  const problem =
    'Typed reads leave out 1 document of jobs without a required value: complete or remove "old". For title, add a default, or take away required';

  await expect.poll(() => warnings).toContain(problem);
  expect(await runDoctor(settings, server.url)).toEqual({ code: 1, output: expect.stringContaining(`✗ ${problem}`) });
});

it('the log, doctor and check suggest `was` for a required field that was renamed without it', async () => {
  await using folder = await temporaryFolder();
  const settings = { COLLECTIONS: join(folder.path, 'collections.ts'), DATA_DIR: join(folder.path, 'data') };
  {
    await using before = await openServer({ DATA_DIR: settings.DATA_DIR });
    await before.run(
      'mutation { upsert(collection: "jobs", document: { _id: "old", rank: 1, note: "b", title: "a" }) { __typename } }',
    );
    await forgetShapes(before.tideline.replica);
  }
  const jobs = "t.collection('Job', { label: t.string({ required: true }), note: t.string() })";
  const source = `import * as t from 'tideline'; export default t.defineCollections({ jobs: ${jobs} }, { api: { nonNull: true } });`;
  await writeFile(settings.COLLECTIONS, source);
  const warnings: unknown[] = [];
  await using server = await openServer(settings, {
    logger: { ...quiet, warn: (_, text) => void warnings.push(text) },
  });
  const remedy = "if it is the new name of the stored title, give it the option was: 'title'";
  const problem = `without a required value. For label, ${remedy}. Otherwise complete or remove "old"`;

  await expect.poll(() => warnings).toContainEqual(expect.stringContaining(problem));
  expect((await runDoctor(settings, server.url)).output).toContain(problem);
  expect((await runDoctor(settings, server.url, 'check')).output).toContain(`which clients do not see: 1; ${remedy}.`);
});

it('Doctor finds nothing wrong with a healthy site', async () => {
  await using redis = await startRedis();
  await using server = await openServer({ REDIS_URL: redis.url, REPLICA_ID: 'left' });
  const { code, output } = await runDoctor({ REDIS_URL: redis.url }, server.url);
  expect(output).toMatch(/✓ Redis at .* answers; it is version \d/);
  expect(output).toMatch(/✓ Replica left\.\w+ serves, with 0 others/);
  expect(output).toMatch(/\nNo faults\n$/);
  expect(code).toBe(0);
});

it('Doctor names each setting of Redis that may lose the log, and its remedy', async () => {
  await using redis = await startRedis({
    appendOnly: false,
    settings: { maxmemory: '1gb', 'maxmemory-policy': 'allkeys-lru' },
  });
  const { code, output } = await runDoctor({ REDIS_URL: redis.url }, 'http://127.0.0.1:9');
  expect(output).toMatch(/✗ .*set maxmemory-policy to noeviction, not allkeys-lru/);
  expect(output).toMatch(/✓ This replica flushes each write itself, as Redis has appendonly no, not yes/);
  expect(output).toMatch(/✓ Snapshots and the log need up to 17 MB of the 1,074 MB that Redis may use/);
  expect(output).toMatch(/! No running server was examined/);
  expect(output).toMatch(/\n1 fault\n$/);
  expect(code).toBe(1);
});

it('Doctor says why a spoke has no link', async () => {
  allowLoggedError('the hub refused the link');
  await using hub = await openHub({ environment: closed });
  await using spoke = await hub.openSpoke('store-7', { kind: 'kiosk', isReady: false });
  await soon(() => replicaAt(spoke, 'hub { problem }')).toEqual({ hub: { problem: expect.stringContaining('kiosk') } });
  const { code, output } = await runDoctor(spoke.environment, spoke.url);
  expect(output).toMatch(/✗ The link of store-7 to http.* is down since .*: the hub refused the link: .*kiosk/);
  expect(code).toBe(1);
});

const SPOKE_SECRET = 'the secret of spokes, of 32 characters';
const HUB_TOKEN = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, SPOKE_SECRET);
const ofSpoke = { ...closed, HUB_URL: 'http://127.0.0.1:9', HUB_TOKEN };

it.each<[string, Environment, ...RegExp[]]>([
  ['a hub with its own secret', { ...closed, SPOKE_SECRET }],
  ['an open hub', {}],
  ['a hub with only JWT_SECRET', closed],
  ['a hub with no secret for it', { ADMIN_SECRET: adminSecret }, /^fault: This hub refuses all spokes/],
  ['a spoke', ofSpoke],
])('S22: Doctor says whether anything signs the tokens of spokes, at %s', async (_, environment, ...expected) => {
  const configuration = readConfiguration(environment, 'here', root);

  const found = await diagnose(configuration, await loadDefinitions(shopDefinitions), environment);

  const said = found.map(({ kind, text }) => `${kind}: ${text}`).filter((line) => line.includes('SPOKE_SECRET'));
  expect(said).toEqual(expected.map((line) => expect.stringMatching(line)));
});

it('Doctor names what a webhook lacks, and does not advise rules for a collection with api: false', async () => {
  const folder = await mkdtemp(join(tmpdir(), 'tideline-doctor-'));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(
    join(folder, 'collections.ts'),
    `import { collection, defineCollections, string, webhook } from ${JSON.stringify(join(root, 'definitions/language.ts'))};
    export default defineCollections(
      { accounts: collection('Account', { hash: string() }, { api: false }), notes: collection('Note', { text: string() }) },
      { sinks: { crm: webhook({ collections: ['notes'], urlFrom: 'CRM_URL', secretFrom: 'CRM_SECRET' }) } },
    );`,
  );
  const environment = { ADMIN_SECRET: adminSecret, CRM_URL: 'http://127.0.0.1/hook' };
  const configuration = readConfiguration(environment, 'here', folder, () => true);

  const found: string[] = [];
  const definitions = await loadDefinitions(configuration.definitionsFile);
  for (const { kind, text } of await diagnose(configuration, definitions, environment))
    if (kind !== 'good') found.push(`${kind}: ${text}`);

  expect(found).toEqual([
    expect.stringMatching(/^fault: CRM_SECRET: is not set: the webhook crm needs/),
    expect.stringMatching(/^advice: Only the admin may use notes: /),
    expect.stringMatching(/^advice: The site keeps no history/),
    expect.stringMatching(/^advice: .*set COMPRESSION=http/),
  ]);
});

it('Doctor judges clocks, memory, failed writes and slow flushes', () => {
  const now = Date.UTC(2026, 0, 1);
  const info = {
    server_time_usec: String((now + 90_000) * 1000),
    used_memory: '95',
    maxmemory: '100',
    aof_last_write_status: 'err',
  };
  expect(judgeInfo(new Map(Object.entries(info)), now).map(({ text }) => text)).toEqual([
    expect.stringContaining('90 s behind that of Redis'),
    expect.stringContaining('95 % of its maxmemory'),
    expect.stringContaining('aof_last_write_status'),
  ]);
});

it('Doctor names a size of stream nodes that keeps erased values', async () => {
  await using redis = await startRedis({ settings: { 'stream-node-max-bytes': '0' } });
  await using server = await openServer({ REDIS_URL: redis.url });
  const { output } = await runDoctor({ REDIS_URL: redis.url }, server.url);
  expect(output).toMatch(/! Erased values .*stream-node-max-bytes 0.*set it to 4096/);
  const count = (bytes: string) => judgeSettings(new Map([['stream-node-max-bytes', bytes]])).length;
  expect(['4096', '8192', '8193'].map(count)).toEqual([0, 0, 1]);
});

it('Doctor warns of the memory of Redis while the site can still double, and names the remedy', () => {
  expect(judgeRoom(100e6, 1_000e6)).toEqual([
    { kind: 'good', text: expect.stringContaining('500 MB of the 1,000 MB') },
  ]);
  expect(judgeRoom(101e6, 1_000e6)).toEqual([{ kind: 'advice', text: expect.stringContaining('SNAPSHOT_STORE') }]);
  expect(judgeRoom(201e6, 1_000e6)).toEqual([{ kind: 'fault', text: expect.stringContaining('SNAPSHOT_STORE') }]);
  expect(judgeRoom(201e6, 0)).toEqual([]);
});

const faultsAt = async (environment: Environment, definitions: Definitions) =>
  (await diagnose(readConfiguration(environment, 'here', root), definitions, environment))
    .flatMap(({ kind, text }) => (kind === 'fault' ? text : []))
    .join('\n');

it('Doctor asks only for the settings of the webhooks that run at its site', async () => {
  const sinks = {
    crm: webhook({ collections: ['notes'], urlFrom: 'CRM_URL', secretFrom: 'CRM_SECRET' }),
    printer: webhook({
      collections: ['notes'],
      urlFrom: 'PRINTER_URL',
      secretFrom: 'PRINTER_SECRET',
      runsAt: 'spokes',
    }),
  };
  const definitions = checkDefinitions(defineCollections({ notes: collection('Note', { text: string() }) }, { sinks }));
  const namedAt = async (environment: Environment) =>
    new Set((await faultsAt(environment, definitions)).match(/CRM|PRINTER/g));

  expect([await namedAt(closed), await namedAt(ofSpoke)]).toEqual([new Set(['CRM']), new Set(['PRINTER'])]);
});

it('Doctor counts the answered writes that came too late', async () => {
  const DATA_DIR = await mkdtemp(join(tmpdir(), 'tideline-doctor-'));
  onTestFinished(() => rm(DATA_DIR, { recursive: true }));
  await writeFile(join(DATA_DIR, 'too-late.ndjson'), '{"number":1}\n{"number":2}\n');

  expect(await faultsAt({ DATA_DIR }, await loadDefinitions(shopDefinitions))).toMatch(
    /too-late.ndjson .* 2 answered writes/,
  );
});

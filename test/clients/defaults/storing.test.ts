/** `tideline migrate --defaults` */
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { command } from '../../../cli/commands/migrate.ts';
import { runCommand } from '../../cli/start-script.ts';
import { adminSecret } from '../../server/identity/tokens.ts';
import { startRedisWithLog } from '../../servers/redis-with-log.ts';
import { openServer } from '../../servers/tideline.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';
import { linkTo } from '../device/site.ts';
import { dataOf, defaults, openTeam, release } from './releases.ts';

const edits = [
  { edit: 'set: { title: "t" }', priority: 3, tags: ['a', 'b'] },
  { edit: 'add: { tags: ["x"] }', priority: 3, tags: ['a', 'b', 'x'] },
  { edit: 'discard: { tags: ["a"] }', priority: 3, tags: ['b'] },
  { edit: 'discard: { tags: ["a", "b"] }', priority: 3, tags: [] },
  { edit: 'set: { priority: 1, tags: ["z"] }', priority: 1, tags: ['z'] },
];

it.each(['before', 'after'])('documents keep what they read, with edits that arrive %s', async (when) => {
  const ids = edits.map((_, index) => String(index));
  await using site = await openTeam(ids.map((_id) => ({ _id, label: null, place: { town: 't' } })));
  await site.deploy(release({ defaults }));
  const phone = await site.user('ann').device({ sync: [{ collection: 'tasks' }] });
  await phone.goOffline();
  const writer = when === 'before' ? site.user('ann') : phone;
  for (const [id, { edit }] of edits.entries())
    await dataOf(writer.execute(`mutation { updateTask(id: "${id}", ${edit}) { __typename } }`));
  const storing =
    'mutation ($ids: [ID!]!) { migrateDocuments(collection: "tasks", ids: $ids, defaults: true) { problem } }';

  await dataOf(site.admin.execute(storing, { ids }));
  await phone.goOnline();
  await site.settled();

  expect(await dataOf(site.admin.execute(storing, { ids }))).toEqual({ migrateDocuments: [] });
  const query = '{ tasks { nodes { priority tags label place { zone } conflicts { path } } } }';
  const unedited = { label: defaults.label, place: { zone: 'north' }, conflicts: [] };
  const nodes = edits.map(({ priority, tags }) => ({ priority, tags, ...unedited }));
  for (const next of [{ defaults: { ...defaults, priority: 9, zone: 'south', tags: ['a', 'c'] } }, {}]) {
    await site.deploy(release(next));
    expect(await dataOf(site.admin.execute(query))).toEqual({ tasks: { nodes } });
  }
});

const concurrentEdits = [
  { edit: 'set: { region: "south" }, add: { tags: ["x"] }, discard: { tags: ["a"] }', tags: ['b', 'x'] },
  { edit: 'set: { region: "south", tags: ["b", "z"] }', tags: ['b', 'z'] },
  { edit: 'set: { region: "south", tags: [] }', tags: [] },
].flatMap((scene) => ['a', 'z'].map((name) => ({ ...scene, name })));

it.each(concurrentEdits)('the command keeps the concurrent $tags of replica $name', async ({ name, edit, tags }) => {
  await using redis = await startRedisWithLog();
  await using link = await linkTo(redis);
  const open = (id: string, file: string, url = redis.url) =>
    openServer({ ...closedSite, COLLECTIONS: join(import.meta.dirname, file), REDIS_URL: url, REPLICA_ID: id });
  await using plain = await open('plain', 'former-shops.ts');
  await using near = await open('near', 'shops.ts');
  await using far = await open(name, 'shops.ts', `redis://127.0.0.1:${link.port}`);
  const replicas = [plain, near, far].map(({ tideline }) => tideline.replica);
  async function settle(): Promise<void> {
    for (const from of replicas) for (const to of replicas) await to.waitFor(from.token, 60_000);
  }
  function run() {
    vi.stubEnv('ADMIN_SECRET', adminSecret);
    return runCommand(command, 'offers', '--defaults', '--url', near.url).finally(() => vi.unstubAllEnvs());
  }
  await upsert(plain, 'offers', { _id: 'o' });
  await settle();

  link.cut();
  await asAdmin(far, `mutation { updateOffer(id: "o", ${edit}) { __typename } }`);
  expect((await run()).stdout).toContain('1 of 1 documents');
  link.heal();
  await settle();
  expect(await asAdmin(near, '{ offer(id: "o") { tags } }')).toEqual({ offer: { tags } });
  await run();
  await settle();

  expect((await run()).stdout).toContain('0 of 1 documents');
  expect(await asAdmin(plain, '{ offer(id: "o") { region tags conflicts { path } } }')).toEqual({
    offer: { region: 'south', tags, conflicts: [] },
  });
});

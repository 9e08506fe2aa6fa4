/** Programs keep working: a running site of a release is linked with a site of this code. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startProxy } from '../servers/proxy.ts';
import { type Environment, openServer } from '../servers/tideline.ts';
import { clientAt, update } from '../together/undo/site.ts';
import { buildRelease } from './running.ts';
import { refusedWrites, spokeSecret } from './shops.ts';

const definitions = (options = '') => `import { collection, counter, defineCollections, string } from 'tideline';
export default defineCollections(
  { cards: collection('Card', { name: string(), visits: counter() }) },
  { spokes: { shop: { cards: { write: true } } }, ${options} },
);`;

const commits = ['1d97a457', '0697735b', '9fcc75e0'] as const;
const roles = ['hub', 'spoke'] as const;
const sitesOfReleases = commits.flatMap((commit) => roles.map((role) => ({ commit, role })));

const releases = {} as Record<(typeof commits)[number], Awaited<ReturnType<typeof buildRelease>>>;
beforeAll(async () => {
  for (const commit of commits) releases[commit] = await buildRelease(commit, definitions());
});
afterAll(() => Promise.all(Object.values(releases).map((release) => release[Symbol.asyncDispose]())));

function closedLater<Part extends AsyncDisposable>(part: Part): Part {
  onTestFinished(async () => await part[Symbol.asyncDispose]());
  return part;
}

async function linked(released: (typeof roles)[number], commit: (typeof commits)[number] = '1d97a457') {
  const release = releases[commit];
  const COLLECTIONS = join(closedLater(await temporaryFolder()).path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions('history: { days: 1 }'));
  async function open(role: typeof released, settings: Environment) {
    const opening = role === released ? release.start(settings) : openServer({ ...settings, COLLECTIONS });
    const { url, run } = closedLater(await opening);
    return { url, run, ...clientAt(url, {}) };
  }
  const hub = await open('hub', { SPOKE_SECRET: spokeSecret });
  const link = closedLater(await startProxy({ port: Number(new URL(hub.url).port) }));
  const HUB_TOKEN = await signSpokeToken({ name: 'store-7', kind: 'shop', claims: {} }, spokeSecret);
  const spoke = await open('spoke', { HUB_URL: `http://127.0.0.1:${link.port}`, HUB_TOKEN });

  async function bothShow(...values: readonly object[]) {
    await expect.poll(() => spoke.run('{ replica { hub { backlog } } }')).toEqual({ replica: { hub: { backlog: 0 } } });
    const query = '{ documents(collection: "cards") { nodes { value conflicts { path } } } }';
    const nodes = values.map((value) => ({ value, conflicts: [] }));
    for (const site of [hub, spoke]) await expect.poll(() => site.run(query)).toEqual({ documents: { nodes } });
  }
  async function eraseAda() {
    const asked = '(collection: "cards", id: "ada") { state }';
    await hub.did(`erase${asked}`);
    await expect.poll(() => hub.run(`{ erasure${asked} }`)).not.toEqual({ erasure: { state: 'REMOVING' } });
  }
  return { hub, spoke, link, bothShow, eraseAda };
}

const card = (id: string, fields = '') =>
  `upsert(collection: "cards", document: { _id: "${id}", ${fields} }) { __typename }`;
const visit = update('cards', 'ada', '{ increment: { path: "visits" } }');
const removal = 'remove(collection: "cards", id: "ada") { __typename }';

it.each(sitesOfReleases)('H24: undos reach a $role of $commit, and both sites edit on', async ({ role, commit }) => {
  const { hub, spoke, bothShow } = await linked(role, commit);
  const [released, present] = role === 'hub' ? [hub, spoke] : [spoke, hub];
  let ada = { _id: 'ada', name: 'Lovelace', visits: 1 };
  await released.did(card('ada', 'name: "Lovelace", visits: 1'));
  await bothShow(ada);

  for (const editor of [released, present])
    for (const mistake of [card('ada', 'name: "wrong"'), visit, removal]) {
      const transaction = await present.did(mistake);
      const change = mistake === visit ? { visits: ada.visits + 1 } : { name: 'wrong' };
      await bothShow(...(mistake === removal ? [] : [{ ...ada, ...change }]));
      expect(await present.undo(transaction)).toEqual([1]);
      await bothShow(ada);
      ada = { ...ada, name: `${ada.name}!`, visits: ada.visits + 1 };
      await editor.did(`${card('ada', `name: "${ada.name}"`)} ${visit}`);
      await bothShow(ada);
    }

  expect(await hub.run(refusedWrites)).toEqual({ replica: { refusedWrites: { nodes: [] } } });
});

it('H45: a released hub takes the offline writes whose tokens a spoke has recorded', async () => {
  const { hub, spoke, bothShow } = await linked('hub');
  await hub.did(card('ada', 'name: "Lovelace", visits: 1'));
  await bothShow({ _id: 'ada', name: 'Lovelace', visits: 1 });
  const { token: basedOn } = await spoke.send(visit);

  await spoke.did(update('cards', 'ada', '{ remove: { path: "name" } }'), { basedOn });
  await spoke.did(visit, { basedOn });

  await bothShow({ _id: 'ada', visits: 3 });
  expect(await hub.run(refusedWrites)).toEqual({ replica: { refusedWrites: { nodes: [] } } });
});

it.each(sitesOfReleases)('S19: with a $role of $commit, an old token needs no link', async ({ role, commit }) => {
  const { hub, spoke, link, bothShow } = await linked(role, commit);
  const { token } = await hub.send(card('ada', 'visits: 1'));
  await hub.did(visit);
  await bothShow({ _id: 'ada', visits: 2 });
  link.cut();

  const { data } = await spoke.post('graphql', {
    query: '{ document(collection: "cards", id: "ada") { value } }',
    extensions: { causality: { token } },
  });

  expect(data).toEqual({ document: { value: { _id: 'ada', visits: 2 } } });
});

const notice = { reason: expect.stringContaining('cards "ada"'), writes: [] };
const told = { replica: { refusedWrites: { nodes: [notice] } } };

it('X10: a bare upsert with an edit brings no erased document back', async () => {
  const { hub, spoke, link, bothShow, eraseAda } = await linked('spoke');
  await hub.did(card('ada'));
  await bothShow({ _id: 'ada' });
  link.freeze();
  await eraseAda();

  await spoke.did(`a: ${card('ada')} b: ${card('ada', 'name: "Byron"')} c: ${card('bob')}`);
  link.heal();

  await bothShow({ _id: 'bob' });
  expect(await hub.run(refusedWrites)).toMatchObject(told);
});

it.each(['overwrites other data', 'was written earlier'])('X10: both sites list a creation that %s', async (how) => {
  const { hub, spoke, bothShow, eraseAda } = await linked('spoke');
  const [bob, rewrite] = [{ _id: 'bob', name: 'Babbage' }, card('bob', 'name: "Babbage"')];
  await hub.did(`a: ${card('ada')} ${rewrite}`);
  await eraseAda();
  await bothShow(bob);

  if (how === 'overwrites other data') await spoke.did(`a: ${card('ada')} ${rewrite}`);
  else await spoke.did(card('ada', 'name: "Byron"'), { writtenAt: Date.now() - 3_600_000 });

  await bothShow(bob);
  for (const site of [hub, spoke]) expect(await site.run(refusedWrites)).toMatchObject(told);
  await spoke.did(card('ada', 'name: "King"'), { writtenAt: Date.now() });
  await bothShow({ _id: 'ada', name: 'King' }, bob);
});

it.each(['freeze', 'cut'] as const)('X16: after a %s, only edits of the new document reach it', async (fault) => {
  const { hub, spoke, link, bothShow, eraseAda } = await linked('spoke');
  await hub.did(card('ada', 'name: "Lovelace"'));
  await bothShow({ _id: 'ada', name: 'Lovelace' });
  link[fault]();
  await eraseAda();
  await hub.did(card('ada'));

  for (const edit of [card('ada', 'name: "Byron"'), visit, card('bob')]) await spoke.did(edit);
  link.heal();
  await bothShow({ _id: 'ada' }, { _id: 'bob' });
  expect(await hub.run(refusedWrites)).toMatchObject({ replica: { refusedWrites: { nodes: [notice, notice] } } });

  // These drop no dot of the hub, so nothing in them says which document they mean.
  link[fault]();
  for (const edit of [card('ada', 'name: "King"'), visit]) await spoke.did(edit);
  link.heal();
  await bothShow({ _id: 'ada', name: 'King', visits: 1 }, { _id: 'bob' });
});

it('X16: a spoke that never had the erased document creates and edits a new one while it is cut off', async () => {
  const { hub, spoke, link, bothShow, eraseAda } = await linked('spoke');
  link.cut();
  await hub.did(card('ada', 'name: "Lovelace"'));
  await eraseAda();

  for (const write of [card('ada', 'name: "King"'), visit]) await spoke.did(write);
  link.heal();

  await bothShow({ _id: 'ada', name: 'King', visits: 1 });
});

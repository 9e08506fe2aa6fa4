/** Programs keep working: a running site of the previous release is linked with a site of this code. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import { signSpokeToken } from '../../server/identity/spoke-tokens.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { startProxy } from '../servers/proxy.ts';
import { type Environment, openServer } from '../servers/tideline.ts';
import { clientAt, update } from '../together/undo/site.ts';
import { previousServers } from './previous-servers.ts';
import { refusedWrites, spokeSecret } from './shops.ts';

const definitions = `import { collection, counter, defineCollections, string } from 'tideline';
export default defineCollections(
  { cards: collection('Card', { name: string(), visits: counter() }) },
  { spokes: { shop: { cards: { write: true } } }, history: { days: 1 }, api: { generic: true, nonNull: true } },
);`;

const roles = ['hub', 'spoke'] as const;

let release: Awaited<ReturnType<typeof previousServers>>;
beforeAll(async () => {
  release = await previousServers(definitions);
}, 300_000);
afterAll(() => release[Symbol.asyncDispose]());

function closedLater<Part extends AsyncDisposable>(part: Part): Part {
  onTestFinished(async () => await part[Symbol.asyncDispose]());
  return part;
}

async function linked(released: (typeof roles)[number]) {
  const { path } = closedLater(await temporaryFolder());
  const COLLECTIONS = join(path, 'collections.ts');
  await writeFile(COLLECTIONS, definitions);
  async function open(role: typeof released, settings: Environment) {
    const opening =
      role === released
        ? release.start({ ...settings, DATA_DIR: join(path, role) })
        : openServer({ ...settings, COLLECTIONS });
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

type Sites = Awaited<ReturnType<typeof linked>>;

/** Each site makes mistakes and undoes them, and the other one edits on. */
async function editAndUndo({ hub, spoke, bothShow }: Sites): Promise<void> {
  let ada = { _id: 'ada', name: 'Lovelace', visits: 1 };
  await spoke.did(card('ada', 'name: "Lovelace", visits: 1'));
  await bothShow(ada);
  for (const [mistaken, editor] of [
    [hub, spoke],
    [spoke, hub],
  ] as const)
    for (const mistake of [card('ada', 'name: "wrong"'), visit, removal]) {
      const transaction = await mistaken.did(mistake);
      const change = mistake === visit ? { visits: ada.visits + 1 } : { name: 'wrong' };
      await bothShow(...(mistake === removal ? [] : [{ ...ada, ...change }]));
      expect(await mistaken.undo(transaction)).toEqual([1]);
      await bothShow(ada);
      ada = { ...ada, name: `${ada.name}!`, visits: ada.visits + 1 };
      await editor.did(`${card('ada', `name: "${ada.name}"`)} ${visit}`);
      await bothShow(ada);
    }
}

async function writeOffline({ spoke, bothShow }: Sites): Promise<void> {
  const { token: basedOn } = await spoke.send(card('ada', 'name: "Byron"'));
  await spoke.did(update('cards', 'ada', '{ remove: { path: "name" } }'), { basedOn });
  await spoke.did(visit, { basedOn });
  await bothShow({ _id: 'ada', visits: 8 });
}

/** A late write brings no erased document back, and the rest of its transaction counts. */
async function eraseBehindSpoke({ spoke, link, bothShow, eraseAda }: Sites): Promise<void> {
  link.freeze();
  await eraseAda();
  await spoke.did(`${visit} ${card('bob')}`);
  link.heal();
  await bothShow({ _id: 'bob' });
}

it.each(roles)('a %s of 0.4.0 shares edits, undos, offline writes and erasures', async (role) => {
  const sites = await linked(role);

  await editAndUndo(sites);
  await writeOffline(sites);
  await eraseBehindSpoke(sites);

  expect(await sites.hub.run(refusedWrites)).toEqual({ replica: { refusedWrites: { nodes: [] } } });
});

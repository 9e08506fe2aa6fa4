import type { Client } from '../../../../clients/client/api/types.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { TestServer } from '../../../servers/tideline.ts';
import type { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { blockSyncAt } from './faults.ts';
import { addTeam, release, settings } from './releases.ts';

export const sync = [{ collection: 'tasks' }, { collection: 'notes' }];
export const save = (client: Client, fields: string) =>
  client.execute(`mutation { upsertTask(task: { ${fields} }) { __typename } }`);
export const lostRows = (client: Client) =>
  client.status
    .get()
    .lost.flatMap(({ rows }) => rows)
    .sort((one, other) => one._id.localeCompare(other._id));
export const lostIds = (client: Client) => lostRows(client).map(({ _id }) => _id);
export const erase = (server: TestServer, collection: string, id: string) =>
  asAdmin(server, `mutation { erase(collection: "${collection}", id: "${id}") { state } }`);

export const addNotes = (server: TestServer, text: string, length: number) =>
  asAdmin(server, 'mutation ($notes: [JSON!]!) { upsertMany(collection: "notes", documents: $notes) { __typename } }', {
    notes: Array.from({ length }, (_, place) => ({ _id: `${text} ${place}`, text })),
  });

/** The backup has Ann's tasks `a` and `b` in the north, and `s` in the south. */
export async function openApp(world: World, noteCount = 0) {
  const site = await world.openSite({ collections: release(), settings, replicas: 2 });
  const server = site.at(0);
  const put = (task: object) => upsert(server, 'tasks', task);
  for (const team of ['north', 'south']) await addTeam(server, team, 'ann');
  for (const _id of ['a', 'b', 's']) await put({ _id, team: _id === 's' ? 'south' : 'north', title: 'old' });
  await put({ _id: 'foreign', team: 'west' });
  if (noteCount > 0) await addNotes(server, 'old', noteCount);
  const backup = await site.backup();
  const proxy = world.openProxy(site.replicas);
  const device = await world.openDevice({ name: 'ann', server: proxy, token: await tokenOf({ sub: 'ann' }) });
  // The tests hold back a mutation's answer or its rows, and go on meanwhile.
  const tab = device.openTab({ sync, waitFor: 'device' });
  const { client } = tab;
  await client.synced();
  const restore = async () => {
    await world.settled();
    device.goOffline();
    await site.restore(backup);
    await world.settled();
  };
  const comeBack = async () => {
    await world.settled();
    device.goOnline();
    await world.within(4_000, client.synced());
  };
  const stored = async () => JSON.stringify([...(await device.storage.read(''))]);
  const blockSync = () => blockSyncAt(proxy, device);
  const send = async (fields: string) => {
    await save(client, fields);
    await world.until(() => client.status.get().waiting === 0);
  };
  const lostToken = async () => {
    await put({ _id: 'a', title: 'edited' });
    await restore();
    return client.basedOn();
  };
  return { site, server, proxy, device, tab, client, put, restore, comeBack, stored, blockSync, send, lostToken };
}

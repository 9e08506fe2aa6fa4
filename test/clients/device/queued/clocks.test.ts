/** Of two concurrent edits the later one shows, whatever happens to the clock of a device. */
import { hash } from 'node:crypto';
import { createCollection } from '@tanstack/db';
import { createRxDatabase } from 'rxdb';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { describe, expect, it } from 'vitest';
import { Connection } from '../../../../clients/connection/connection.ts';
import { replicateTideline } from '../../../../clients/rxdb/rxdb.ts';
import { tidelineCollectionOptions } from '../../../../clients/tanstack-db/tanstack-db.ts';
import { tokenOf } from '../../../server/identity/tokens.ts';
import type { WorldServer } from '../../../world/server.ts';
import { World } from '../../../world/world.ts';
import { mutation, write } from './clinic.ts';
import { asAdmin, openClinicIn } from './world.ts';

const hour = 3_600_000;
const sync = [{ collection: 'jobs' }];
const edit = { title: 'device', other: 'device' };
const setJob = (fields: string) => `updateJob(id: "j", set: { ${fields} })`;
const jobAt = (server: WorldServer) => asAdmin(server, '{ job(id: "j") { title other } }');
const byTrueTimes = { job: { title: 'device', other: 'newer' } };

/** The server writes one field four seconds before the device, and the other four seconds after it. */
async function editBetween(world: World, server: WorldServer, editBoth: () => unknown): Promise<void> {
  await asAdmin(server, mutation(setJob('title: "older"')));
  await world.pass(4_000);
  await editBoth();
  await world.pass(4_000);
  await asAdmin(server, mutation(setJob('other: "newer"')));
}

it.each([
  'ahead, start, write, right, start, write, offline, edit',
  'ahead, start, offline, edit, right',
  'behind, start, offline, edit, right',
  'ahead, start, offline, start, edit, right, start',
  'behind, start, offline, start, edit, right, start',
  'behind, start, offline, right, edit, start',
  'ahead, start, offline, right, start, edit',
  'start, offline, ahead, edit, start',
  'start, offline, behind, edit, right',
  'start, offline, ahead, edit, right, start',
])('W41: a device dates its edit rightly after: %s', async (story) => {
  await using world = await World.open();
  const server = (await openClinicIn(world)).at(0);
  const device = await world.openDevice({ name: 'ann', server, token: await tokenOf({ sub: 'ann' }) });
  const setClock = (offset: number) => device.clock.jump(server.clock.now() + offset - device.clock.now());
  let tab = device.openTab({ sync });
  const steps: Record<string, () => unknown> = {
    ahead: () => setClock(hour),
    behind: () => setClock(-hour),
    right: () => setClock(0),
    offline: () => device.goOffline(),
    write: () => write(tab.client, setJob('title: "online"')).then(tab.client.synced),
    edit: () => editBetween(world, server, () => write(tab.client, setJob('title: "device", other: "device"'))),
    start() {
      tab.kill();
      tab = device.openTab({ sync });
      return world.pass(3_000);
    },
  };

  for (const step of story.split(', ')) await (steps[step] ?? expect.unreachable)();
  device.goOnline();
  await tab.client.synced();

  expect(await jobAt(server)).toEqual(byTrueTimes);
});

async function openTanStack(connection: Connection) {
  const jobs = createCollection(tidelineCollectionOptions<{ _id: string }>({ connection, collection: 'jobs' }));
  await jobs.preload();
  return {
    edit: () => jobs.update('j', (draft) => void Object.assign(draft, edit)),
    [Symbol.asyncDispose]: () => jobs.cleanup(),
  };
}

async function openRxDb(connection: Connection) {
  const properties = { _id: { type: 'string', maxLength: 100 } };
  const schema = { version: 0, primaryKey: '_id', type: 'object', properties };
  // The default is WebCrypto's, which takes real time.
  const hashFunction = async (input: unknown) => hash('sha256', String(input));
  const database = await createRxDatabase({
    name: 'clocks',
    storage: getRxStorageMemory(),
    multiInstance: false,
    hashFunction,
  });
  const { jobs } = await database.addCollections({ jobs: { schema } });
  replicateTideline({ collection: jobs, connection });
  return {
    edit: () => jobs.findOne('j').patch(edit),
    [Symbol.asyncDispose]: async () => void (await database.remove()),
  };
}

describe.each([
  ['TanStack DB', openTanStack],
  ['RxDB', openRxDb],
])('%s', (_, open) => {
  it.each([-hour, hour])('W41: dates an edit rightly if a clock that was off by %d ms is set right', async (offset) => {
    await using world = await World.open();
    const server = (await openClinicIn(world)).at(0);
    const line = world.openLine(server);
    const token = await tokenOf({ sub: 'ann' });
    world.browser.clock.jump(offset);
    const webSocketImpl = world.page.globals.WebSocket;
    await using app = await open(
      new Connection({ url: `${line.url}/graphql`, accessToken: () => token, webSocketImpl }),
    );
    await world.settled();
    line.cut();

    await editBetween(world, server, app.edit);
    world.browser.clock.jump(-offset);
    line.heal();
    await world.settled(20_000);

    expect(await jobAt(server)).toEqual(byTrueTimes);
  });
});

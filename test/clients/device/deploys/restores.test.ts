/** A device whose site has gone back to a backup. */
import { expect, it } from 'vitest';
import { applyKeepingSuspects } from '../../../../clients/client/lost/suspects.ts';
import { ConfirmedCopy } from '../../../../clients/client/rows/confirmed-copy.ts';
import { LostStore } from '../../../../clients/client/rows/lost-store.ts';
import { memoryStorage } from '../../../../clients/storage/memory-storage.ts';
import { lossDocument } from '../../../../common/sync-documents.ts';
import { atOnce } from '../../../../replica/environment/turns.ts';
import { temporaryFolder } from '../../../replica/replicas.ts';
import { bearer, tokenOf } from '../../../server/identity/tokens.ts';
import { openServer } from '../../../servers/tideline.ts';
import { emptyRedis } from '../../../simulation/redis.ts';
import { restoredCopyOf } from '../../../together/sites/restored-copy.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { Device, newMember } from '../site.ts';
import { embeddedSettings } from './embedded.ts';
import { addTeam, release, remove } from './releases.ts';
import { addNotes, erase, lostIds, lostRows, openApp, save, sync } from './restored-app.ts';

it('lists lost documents and edits, but no edit from after the restore', async () => {
  await using world = await World.open();
  const { client, put, restore, comeBack } = await openApp(world);
  await save(client, '_id: "new", team: "north", title: "created"');
  await save(client, '_id: "a", title: "edited"');
  await restore();
  await put({ _id: 'a', body: 'later' });
  await put({ _id: 'b', title: 'later' });
  await save(client, '_id: "s", title: "queued"');

  await comeBack();

  expect(lostRows(client)).toMatchObject([
    { _id: 'a', before: { title: 'edited' }, after: { title: 'old', body: 'later' } },
    { _id: 'new', before: { title: 'created' }, after: undefined },
  ]);
  expect(client.status.get()).toMatchObject({ waiting: 0, refused: [], error: undefined });
  expect((await client.execute('{ tasks { nodes { title } } }')).data).toEqual({
    tasks: { nodes: [{ title: 'old' }, { title: 'later' }, { title: 'queued' }] },
  });
});

it('lists a lost increment beneath a later increment, but not beneath a later value', async () => {
  await using world = await World.open();
  const { client, put, restore, comeBack } = await openApp(world);
  const visit = (id: string, visits: number) =>
    client.execute(`mutation { updateTask(id: "${id}", increment: { visits: ${visits} }) { __typename } }`);
  await visit('a', 5);
  await visit('s', 5);
  await restore();
  await put({ _id: 's', visits: 2 });
  await visit('a', 1);
  await visit('b', 1);

  await comeBack();

  expect(lostRows(client)).toMatchObject([{ _id: 'a', before: { visits: 5 } }]);
});

it.each([0, 200])('lists a lost increment that an equal one hides, among %i more rows', async (rowCount) => {
  await using world = await World.open();
  const { site, server, device, client, put, comeBack } = await openApp(world);
  const visit = (id: string) => `mutation { updateTask(id: "${id}", increment: { visits: 1 }) { __typename } }`;
  for (let count = 0; count < rowCount; count += 1) await put({ _id: `t${count}`, team: 'north', visits: 1 });
  await asAdmin(server, visit('s'));
  const backup = await site.backup();
  for (const id of ['a', 'b']) await asAdmin(server, visit(id));
  await world.settled();
  device.goOffline();
  await site.restore(backup);
  await asAdmin(server, visit('a'));
  await client.execute(visit('b'));

  await comeBack();
  await world.pass(300_000);

  const counts = { before: { visits: 1 }, after: { visits: 1 } };
  expect(lostRows(client)).toMatchObject(['a', 'b'].map((_id) => ({ _id, ...counts })));
});

it('counts the rows of a lost team that changed rules no longer admit, and keeps none of their values', async () => {
  await using world = await World.open();
  const { site, server, client, put, restore, comeBack, stored } = await openApp(world);
  for (const _id of ['a', 'b', 's']) await put({ _id, state: 'OPEN' });
  await addTeam(server, 'east', 'ann');
  for (const _id of ['one', 'two']) await put({ _id, team: 'east', title: 'secret' });
  await restore();
  await site.deploy({ collections: release('hidden field') });

  await comeBack();
  await world.pass(300_000);

  expect(client.status.get().lost).toMatchObject([{ collection: 'tasks', withheld: 2 }]);
  expect(lostIds(client)).toEqual(['a', 'b', 's']);
  expect(await stored()).not.toContain('secret');
});

it('lists the lost rows of a large scope, which the device compares by digests', async () => {
  await using world = await World.open();
  const { server, client, restore, comeBack } = await openApp(world, 1_500);
  await addNotes(server, 'new', 600);
  await upsert(server, 'notes', { _id: 'old 7', text: 'edited' });

  await restore();
  await comeBack();

  expect(client.status.get().lost.map(({ rows }) => rows.length)).toEqual([500, 101]);
  expect(lostRows(client).at(-1)).toMatchObject({ before: { text: 'edited' }, after: { text: 'old' } });
});

it('keeps each row of a large device as a suspect', () => {
  const store = new LostStore(memoryStorage());
  const copy = new ConfirmedCopy();
  const batch = {
    scopes: [{ key: 'k', collection: 'notes' }],
    token: '',
    version: '',
    manifest: undefined,
    included: [],
  };
  const rows = Array.from({ length: 100_001 }, (_, place) => ({ value: { _id: `${place}` } }));
  atOnce(applyKeepingSuspects({ ...batch, changes: [{ scope: 'k', rows }] }, copy, store));

  atOnce(applyKeepingSuspects({ ...batch, changes: [{ scope: 'k', initial: true, lostToken: 'lost' }] }, copy, store));

  expect([...store.pages.get().values()].flatMap((page) => page.rows).length).toBe(rows.length);
});

it('lists the rows of a team that is lost with its members', async () => {
  await using world = await World.open();
  const { server, client, put, restore, comeBack } = await openApp(world);
  await addTeam(server, 'east', 'ann');
  await put({ _id: 'new', team: 'east' });

  await restore();
  await comeBack();

  expect(lostIds(client)).toEqual(['new']);
});

it('keeps the listed rows of a lost team through deploys, until their read rule changes', async () => {
  await using world = await World.open();
  const { site, server, client, put, restore, comeBack } = await openApp(world);
  await addTeam(server, 'east', 'ann');
  await put({ _id: 'new', team: 'east' });
  await restore();
  await comeBack();

  await site.deploy({ collections: release('field', 'file field', 'guard elsewhere') });
  await world.pass(300_000);
  expect(lostIds(client)).toEqual(['new']);

  await site.deploy({ collections: release('read rule') });
  await world.pass(300_000);
  expect(client.status.get().lost).toMatchObject([{ rows: [], withheld: 1 }]);
});

it('lists the lost rows of a window, but none that was only pushed out', async () => {
  await using world = await World.open();
  const { server, client, restore, comeBack } = await openApp(world);
  client.sync({ collection: 'teams', orderBy: { _id: 'ASC' }, first: 2 });
  await addTeam(server, 'east', 'ann');
  await restore();
  for (const team of ['alps', 'bay']) await addTeam(server, team, 'ann');

  await comeBack();

  expect(lostIds(client)).toEqual(['east']);
});

it('lists all rows after the site was wiped', async () => {
  await using world = await World.open();
  const { site, device, client, comeBack } = await openApp(world);
  device.goOffline();
  for (const server of site.replicas) server.wipe();
  site.redis.redis.setBack(emptyRedis);
  for (const server of site.replicas) await server.start();

  await comeBack();

  expect(lostIds(client)).toEqual(['a', 'b', 's']);
});

it('keeps nothing of rows that were removed or hidden after the restore', async () => {
  await using world = await World.open();
  const { server, client, put, restore, comeBack, stored } = await openApp(world);
  for (const _id of ['a', 'b', 's']) await put({ _id, title: 'secret' });
  await put({ _id: 'new', team: 'south', title: 'secret' });
  await restore();
  await remove(server, 'tasks', 'a');
  await put({ _id: 'b', team: 'west' });
  await remove(server, 'members', 'south ann');

  await comeBack();

  expect(lostIds(client)).toEqual([]);
  expect(await stored()).not.toContain('secret');
});

it('holds lost rows to the rules of a later deploy, and still knows a removal', async () => {
  await using world = await World.open();
  const { site, server, client, put, restore, comeBack, stored } = await openApp(world);
  await put({ _id: 'open', team: 'north', state: 'OPEN', fee: 'secret' });
  await put({ _id: 'done', team: 'north', state: 'DONE', title: 'secret' });
  await put({ _id: 'a', state: 'OPEN' });
  await restore();
  await remove(server, 'tasks', 'a');
  await site.deploy({ collections: release('read rule', 'hidden field') });

  await comeBack();

  expect(lostIds(client)).toEqual(['open']);
  expect(await stored()).not.toContain('secret');
});

it.each(['before', 'after'])('forgets the rows below an owner that is erased %s the device returns', async (when) => {
  await using world = await World.open();
  const { server, client, put, restore, comeBack, stored } = await openApp(world);
  await put({ _id: 'kept', team: 'north' });
  await put({ _id: 'new', team: 'south', title: 'secret' });
  await upsert(server, 'notes', { _id: 'note', task: 'new', text: 'secret' });
  await restore();
  if (when === 'after') await comeBack();

  await erase(server, 'teams', 'south');
  await comeBack();
  if (when === 'after') await world.pass(300_000);

  expect(lostIds(client)).toEqual(['kept']);
  expect(await stored()).not.toContain('secret');
});

it('drops listed rows that the site has again, or that the user may no longer read', async () => {
  await using world = await World.open();
  const { server, client, put, restore, comeBack } = await openApp(world);
  for (const _id of ['a', 'b', 's']) await put({ _id, title: 'edited' });
  await restore();
  await comeBack();

  await put({ _id: 'a', title: 'edited' });
  await put({ _id: 'b', title: 'half written back' });
  await remove(server, 'members', 'south ann');
  await world.pass(300_000);

  expect(lostIds(client)).toEqual(['b']);
});

it('says the same of hidden, secretly removed and unknown documents', async () => {
  await using world = await World.open();
  const { server, device, put, lostToken } = await openApp(world);
  const token = await lostToken();
  await put({ _id: 'removed', team: 'west' });
  await remove(server, 'tasks', 'removed');
  const ask = async (row: object) => {
    const variables = { collection: 'tasks', token, rows: [row] };
    const { data, errors } = await server.ask(lossDocument, variables, bearer(device.token ?? ''));
    return data ?? errors[0]?.extensions?.code;
  };

  for (const team of ['north', 'west']) {
    const unknown = await ask({ _id: 'unknown', team });
    expect(unknown).toMatchObject({ viewer: { lossVerdicts: [{ hidden: [] }] } });
    expect([await ask({ _id: 'foreign', team }), await ask({ _id: 'removed', team })]).toEqual([unknown, unknown]);
  }
  expect(await ask({ title: 'no id' })).toBe('BAD_USER_INPUT');
});

it('tells nothing of a hidden document behind a claimed reference', async () => {
  await using world = await World.open();
  const { site, server, device, lostToken } = await openApp(world);
  const token = await lostToken();
  await site.deploy({ collections: release('rule behind reference') });
  const rows = ['north', 'south', 'unknown'].map((team) => ({ _id: 'claimed', team }));
  const variables = { collection: 'tasks', token: token.split('.')[0], rows };

  const { data } = await server.ask(lossDocument, variables, bearer(device.token ?? ''));

  expect(data).toMatchObject({ viewer: { lossVerdicts: [{ hidden: [] }, 'WITHHELD', 'WITHHELD'] } });
});

it('keeps the rows through a kill before the verdict, and shows them in each tab until one dismisses them', async () => {
  await using world = await World.open();
  const { proxy, device, tab, put, restore, stored } = await openApp(world);
  await put({ _id: 'new', team: 'north', title: 'last copy' });
  await restore();
  proxy.behaviour = { firewall: { blocks: (body) => body.includes('TidelineLoss'), answer: 'hang' } };
  device.goOnline();
  await world.until(() => proxy.counts.blocked > 0);
  tab.kill();
  proxy.behaviour = {};

  const clients = [device.openTab({ sync }).client, device.openTab({ sync }).client];
  await world.settled();
  device.goOffline();
  clients.push(device.openTab({ sync }).client);
  await world.pass(5_000);

  expect(clients.map(lostIds)).toEqual([['new'], ['new'], ['new']]);
  await clients[0]?.status.get().lost[0]?.dismiss();
  await world.pass(1_000);
  expect(clients.map(lostIds)).toEqual([[], [], []]);
  expect(await stored()).not.toContain('last copy');
});

it('lists rows that a firewall does not let through, only for their user, and until clear', async () => {
  await using world = await World.open();
  const { proxy, device, client, put, restore, comeBack, stored } = await openApp(world);
  await put({ _id: 'large', team: 'north', body: 'x'.repeat(9_000) });
  await put({ _id: 'small', team: 'north' });
  await restore();
  proxy.behaviour = { firewall: { blocks: (body) => body.length > 8_192, answer: 403 } };
  await comeBack();

  for (const sub of ['bob', 'ann']) {
    device.token = await tokenOf({ sub });
    await client.synced();
    expect(lostIds(client)).toEqual(sub === 'ann' ? ['large', 'small'] : []);
  }
  await client.clear();
  expect(lostIds(client)).toEqual([]);
  expect(await stored()).not.toContain('xxxxxx');
});

it('keeps a lost file, and uploads it when the app writes its row back', async () => {
  await using world = await World.open();
  const { server, device, tab, restore, comeBack } = await openApp(world);
  const { id } = await tab.client.files.add(new Blob(['a photo']));
  const fields = `_id: "new", team: "north", photo: "${id}"`;
  await save(tab.client, fields);
  await restore();
  await comeBack();
  await tab.close();
  const { client } = device.openTab({ sync });
  await client.synced();
  const [entry] = client.status.get().lost;

  await save(client, fields);
  await entry?.dismiss();
  await client.synced();

  expect(entry?.files).toEqual([id]);
  expect(await asAdmin(server, '{ task(id: "new") { photo { size } } }')).toEqual({ task: { photo: { size: 7 } } });
});

it('a restored embedded site tells the sync and the queued mutations at once', async () => {
  await using folder = await temporaryFolder();
  const environment = await embeddedSettings(folder.path);
  await using lost = await openServer(environment);
  const ann = await newMember('ann');
  await addTeam(lost, 'north', ann.name);
  for (const _id of ['a', 'b']) await upsert(lost, 'tasks', { _id, team: 'north', title: 'old' });
  const DATA_DIR = await restoredCopyOf({ ...lost, environment }, folder.path);
  await using restored = await openServer({ ...environment, DATA_DIR });
  await using device = await Device.open(ann, lost, restored);
  const client = await device.syncedTab({ sync, optimistic: {} });
  await save(client, '_id: "new", team: "north"');
  for (let count = 0; count < 10; count += 1) await save(client, `_id: "a", title: "edit ${count}"`);
  await client.synced();
  device.goOffline();
  await save(client, '_id: "b", title: "queued"');
  const codes = new Set<string | undefined>();
  client.status.subscribe(() => codes.add(client.status.get().error?.code));

  device.goOnline(1);
  await client.synced();

  expect(codes).not.toContain('REPLICA_BEHIND');
  expect(lostIds(client)).toEqual(['a', 'new']);
  expect(await asAdmin(restored, '{ task(id: "b") { title } }')).toEqual({ task: { title: 'queued' } });
});

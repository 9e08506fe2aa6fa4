/** Mutations that wait for the server's verdict. */
import { describe, expect, it } from 'vitest';
import type { OperationOptions } from '../../../../clients/client/api/types.ts';
import { optionsIn } from '../../../../clients/libraries/context.ts';
import { invariant } from '../../../../common/invariant.ts';
import { Line } from '../../../world/network/line.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { addPhoto, app, crewSite, imagesAt, newCrew, photoOf } from '../files/crew.ts';
import { openField, shownBy, write } from '../lines/field.ts';
import { codeOf } from '../shop.ts';

const forbidden = 'mutation { createNote(note: { _id: "f", job: "cellar" }) { note { _id } } }';
const unlisted = { listRefusals: false };
const pending = { source: 'device', pending: true };

describe.each(['sends', 'follows'])('in the tab that %s, a mutation', (role) => {
  async function openTabs() {
    const field = await openField();
    const leader = field.openTab().client;
    await leader.synced();
    await field.world.settled();
    return role === 'sends' ? { ...field, client: leader, other: field.client } : { ...field, other: leader };
  }

  it("shows at once, and resolves with the server's result", async () => {
    const { world, line, client, stored } = await openTabs();
    line.delay(200);
    const result = write(client, 'a');
    await world.pass(50);
    const id = client.status.get().unsent[0]?.id;

    expect(await shownBy(client)).toEqual({ notes: ['a'], visits: 1 });
    const { data, extensions } = await world.within(3_000, result);
    expect(data).toMatchObject({ createNote: { note: { _id: 'a' } } });
    expect(extensions).toMatchObject({ source: 'server', id });
    expect(extensions.pending).toBeUndefined();
    expect(await stored()).toEqual({ notes: ['a'], visits: 1 });
  });

  it('resolves with a refusal, which each tab lists, while its neighbours count', async () => {
    const { world, client, other } = await openTabs();
    const results = await Promise.all([write(client, 'a'), client.execute(forbidden), write(client, 'b')]);

    expect(results.map(codeOf)).toEqual([undefined, 'FORBIDDEN', undefined]);
    expect(results[1]).toMatchObject({ data: null, errors: [{ path: ['createNote'] }] });
    expect(await shownBy(client)).toEqual({ notes: ['a', 'b'], visits: 2 });
    await world.settled();
    for (const tab of [client, other])
      expect(tab.status.get().refused).toMatchObject([{ id: results[1].extensions.id, error: { code: 'FORBIDDEN' } }]);
  });

  it('lets its caller dismiss the refusal by the id of the result', async () => {
    const { world, client, other } = await openTabs();
    const { extensions } = await client.execute(forbidden);
    const listed = client.status.get().refused.filter(({ id }) => id === extensions.id);

    expect(listed).toHaveLength(1);
    await listed[0]?.dismiss();
    await world.settled();
    expect([...client.status.get().refused, ...other.status.get().refused]).toEqual([]);
  });

  it('keeps the input of a member who is removed meanwhile, through a restart', async () => {
    const { world, site, line, client, other, openTab, stored } = await openTabs();
    line.delay(400);
    const result = write(client, 'a', 'Goodbye');
    await asAdmin(site.at(1), 'mutation { removeCrews(where: { user: { eq: "ann" } }) { __typename } }');

    expect(codeOf(await result)).toBe('FORBIDDEN');
    await Promise.all([client.close(), other.close()]);
    const restarted = openTab().client;
    await restarted.synced();
    expect(restarted.status.get().refused).toMatchObject([{ variables: { id: 'a', text: 'Goodbye' } }]);

    await upsert(site.at(0), 'crews', { job: 'roof', user: 'ann' });
    await world.pass(10_000);
    expect((await restarted.status.get().refused[0]?.retry())?.errors).toBeUndefined();
    expect(await stored()).toEqual({ notes: ['a'], visits: 1 });
    expect(restarted.status.get().refused).toEqual([]);
  });

  it('gives the refusal to its caller alone with listRefusals: false', async () => {
    const { world, client, other } = await openTabs();
    const counts = new Set<number>();
    client.status.subscribe(() => counts.add(client.status.get().refused.length));

    expect(codeOf(await client.execute(forbidden, {}, unlisted))).toBe('FORBIDDEN');
    await world.settled();
    expect([...counts]).toEqual([0]);
    expect(other.status.get().refused).toEqual([]);
  });

  it('lists a refusal that comes after the wait, also with listRefusals: false', async () => {
    const { device, client } = await openTabs();
    device.goOffline();
    const { extensions } = await client.execute(forbidden, {}, unlisted);
    device.goOnline();
    await client.synced();

    expect(client.status.get().refused).toMatchObject([{ id: extensions.id }]);
  });

  it.each(['client', 'other'] as const)('gets its refusal although the %s tab dismisses all refusals', async (who) => {
    const tabs = await openTabs();
    const { status } = tabs[who];
    status.subscribe(() => void status.get().refused[0]?.dismiss());

    expect(codeOf(await tabs.client.execute(forbidden))).toBe('FORBIDDEN');
  });

  it.each(['client', 'other'] as const)('gets its refusal although the %s tab corrects it at once', async (who) => {
    const tabs = await openTabs();
    const { status } = tabs[who];
    await write(tabs.client, 'a');
    const stop = status.subscribe(() => {
      const [refusal] = status.get().refused;
      if (refusal === undefined) return;
      stop();
      void refusal.retry({ id: 'b' });
    });
    await upsert(tabs.site.at(0), 'notes', { _id: 'taken', job: 'cellar' });

    expect(codeOf(await write(tabs.client, 'taken'))).toBe('NOT_UNIQUE');
    await tabs.world.settled();
    expect(await tabs.stored()).toEqual({ notes: ['a', 'b', 'taken'], visits: 2 });
    expect(status.get().refused).toEqual([]);
  });

  it('is pending at once offline, and its later refusal is listed', async () => {
    const { world, device, client } = await openTabs();
    device.goOffline();
    const result = await world.within(500, client.execute(forbidden));
    device.goOnline();
    await client.synced();

    expect(result).toMatchObject({ data: { createNote: { note: { _id: 'f' } } }, extensions: pending });
    const [refused] = client.status.get().refused;
    expect(refused).toMatchObject({ id: result.extensions.id, error: { code: 'FORBIDDEN' } });
    expect((await refused?.retry())?.errors).toMatchObject([{ extensions: { code: 'FORBIDDEN' } }]);
    expect(client.status.get().refused).toHaveLength(1);
  });

  it.each(['cut', 'freeze'] as const)('is pending after a %s of the line, and counts once', async (fault) => {
    const { world, line, client, stored } = await openTabs();
    line.delay(200);
    const result = write(client, 'a');
    await world.pass(300);
    line[fault]();

    expect((await world.within(8_000, result)).extensions).toMatchObject(pending);
    await world.pass(60_000);
    expect((await world.within(2_100, write(client, 'b'))).extensions).toMatchObject(pending);
    line.heal();
    expect((await write(client, 'c')).extensions.source).toBe('server');
    expect(await stored()).toEqual({ notes: ['a', 'b', 'c'], visits: 3 });
  });

  it('is pending after a cut, also if the device lacks its row and so has no result', async () => {
    const { world, site, device, line, client } = await openTabs();
    await upsert(site.at(0), 'reports', { _id: 'r', job: 'roof' });
    await world.settled();
    line.delay(200);
    const result = client.execute('mutation { updateReport(id: "r", set: { text: "new" }) { report { text } } }');
    await world.until(() => client.status.get().waiting === 1);
    device.goOffline();

    const missing = [{ path: ['updateReport'], extensions: { code: 'NOT_SYNCED' } }];
    expect(await world.within(8_000, result)).toMatchObject({
      data: { updateReport: null },
      extensions: { ...pending, missing },
    });
    expect((await result).errors).toBeUndefined();
    device.goOnline();
    await client.synced();
    await world.settled();
    expect(await asAdmin(site.at(0), '{ report(id: "r") { text } }')).toEqual({ report: { text: 'new' } });
  });

  it('is pending after 15 seconds without a verdict', async () => {
    const { world, proxy, client } = await openTabs();
    proxy.behaviour = { firewall: { blocks: (body) => body.includes('createNote'), answer: 503 } };

    expect((await world.within(15_100, write(client, 'a'))).extensions).toMatchObject(pending);
  });

  it('is pending if its client closes, and another tab lists the refusal', async () => {
    const { world, line, client, other } = await openTabs();
    line.delay(200);
    const result = client.execute(forbidden);
    await world.pass(50);
    await client.close();

    expect((await world.within(10, result)).extensions).toMatchObject(pending);
    await other.synced();
    expect(other.status.get().refused).toMatchObject([{ error: { code: 'FORBIDDEN' } }]);
  });

  it.each(['client', 'other'] as const)('is not pending if the %s tab clears the storage', async (who) => {
    const tabs = await openTabs();
    tabs.line.delay(200);
    const result = tabs.client.execute(forbidden);
    await tabs.world.pass(50);
    await tabs[who].clear();

    expect(codeOf(await result)).toBe('OUTCOME_UNKNOWN');
    expect((await result).extensions.pending).toBeUndefined();
  });
});

it.each([
  ['device', 'server', 'FORBIDDEN'],
  ['server', 'device', undefined],
] as const)('under a client that waits for the %s, a mutation waits for the %s', async (usual, waitFor, code) => {
  const { client } = await openField({ waitFor: usual });
  const result = await client.execute(forbidden, {}, optionsIn({ waitFor }));

  expect(codeOf(result)).toBe(code);
  expect(result.extensions.pending).toBeUndefined();
});

it.each([
  [{}, {}, 1],
  [{ waitFor: 'device' }, {}, 1],
  [{}, { waitFor: 'device' }, 1],
  [{}, unlisted, 0],
  [{ waitFor: 'device' }, unlisted, 0],
  [unlisted, {}, 0],
  [unlisted, { listRefusals: true }, 1],
] as const)(
  'under a client with %j, a mutation with %j of a row that the device lacks leaves %i refusals',
  async (options, context, count) => {
    const { world, client } = await openField(options);
    const update = 'mutation { updateReport(id: "gone", set: { text: "new" }) { __typename } }';

    expect(codeOf(await client.execute(update, {}, optionsIn(context)))).toBe('DOCUMENT_NOT_FOUND');
    await world.settled();
    expect(client.status.get().refused).toHaveLength(count);
  },
);

it('keeps a retry that fails listed, also with listRefusals: false', async () => {
  const { client } = await openField(unlisted);
  await client.execute(forbidden, {}, { waitFor: 'device' });
  await client.synced();

  expect((await client.status.get().refused[0]?.retry())?.errors).toHaveLength(1);
  expect(client.status.get().refused).toHaveLength(1);
});

it('gives the refusal to a tab that slept while another dismissed it', async () => {
  const { world, line, tab, client, openTab } = await openField();
  const leader = openTab().client;
  await leader.synced();
  line.delay(100);
  const result = client.execute(forbidden);
  await world.pass(50);
  tab.freeze();
  await world.until(() => leader.status.get().refused.length > 0);
  await leader.status.get().refused[0]?.dismiss();
  tab.resume();

  expect(codeOf(await result)).toBe('FORBIDDEN');
});

it.each([
  [{ waitFor: 'sever' }, "waitFor: pass 'device' or 'server'"],
  [{ listRefusals: 'no' }, 'listRefusals: pass true or false'],
])('refuses the option %j', async (context, message) => {
  const { device, client } = await openField();
  const wrong = optionsIn(context);

  expect(codeOf(await client.execute(forbidden, {}, wrong))).toBe('BAD_USER_INPUT');
  expect(client.status.get().waiting).toBe(0);
  expect(() => device.openTab(wrong)).toThrow(message);
});

it('calls onShown just before an effect shows, and never without an effect', async () => {
  const { world, client } = await openField();
  const calls: string[] = [];
  const options: OperationOptions = { onShown: () => calls.push('onShown') };
  client.watch('{ notes { totalCount } }', {}, () => calls.push('watch'));
  await world.settled();
  await client.execute('mutation { upsertReport(report: { _id: "r", job: "roof" }) { __typename } }', {}, options);
  await client.execute('mutation { updateNote(id: "none", set: { text: "" }) { __typename } }', {}, options);
  await client.execute('mutation { createNote(note: { job: "roof" }) { __typename } }', {}, options);

  expect(calls).toEqual(['watch', 'onShown', 'watch']);
});

describe('a waiting mutation with a file', () => {
  async function openCrew() {
    await openWorld();
    const world = World.present;
    const site = await world.openSite({ settings: crewSite });
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab({ ...app, waitFor: 'server' });
    const { id: image } = await client.files.add(photoOf(200_000), { filename: 'valve.jpg' });
    return { world, site, ann, job, client, image };
  }

  it.each([{}, unlisted])('can be corrected after its refusal, with the same file, under %j', async (options) => {
    const { world, site, job, client, image } = await openCrew();

    expect(codeOf(await client.execute(addPhoto, { job: 'other', image }, options))).toBe('FORBIDDEN');
    await world.pass(60_000);
    expect(await client.execute(addPhoto, { job, image })).toMatchObject({ extensions: { source: 'server' } });
    for (const refusal of client.status.get().refused) await refusal.dismiss();
    await world.pass(60_000);
    expect(await imagesAt(site.at(0), job)).toMatchObject([{ id: image }]);
  });

  it('is pending during a long upload', async () => {
    const { world, site, ann, job, client, image } = await openCrew();
    const [line] = ann.http.links;
    invariant(line instanceof Line, 'the site is in the world');
    line.limit(4_000);

    expect((await world.within(15_100, client.execute(addPhoto, { job, image }))).extensions).toMatchObject(pending);
    await client.synced();
    expect(await imagesAt(site.at(0), job)).toMatchObject([{ id: image }]);
  });
});

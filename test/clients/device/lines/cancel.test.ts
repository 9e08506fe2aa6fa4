/** The list of unsent mutations, and taking them back. */
import { describe, expect, it } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { openWorld } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';
import { app, crewSite, imagesAt, newCrew, photoOf, snap } from '../files/crew.ts';
import { codeOf, refusals } from '../shop.ts';
import { openQueuingField, shownBy, write } from './field.ts';

const unsentOf = (client: Client) => client.status.get().unsent;
const isOfB = (body: Buffer) => body.includes('"id":"b"');

it('lists the waiting mutations in all tabs, with the ids of their results and refusals', async () => {
  const { world, proxy, client, openTab, sentWithin } = await openQueuingField();
  await openTab().client.synced();
  proxy.behaviour = { firewall: { blocks: isOfB, answer: 403 } };
  const queuedAt = expect.closeTo(Date.now(), -2);
  const { id } = (await write(client, 'b')).extensions;
  await write(client, 'c');
  const [, later] = unsentOf(client);
  await world.pass(5_000);

  const error = { code: 'REQUEST_BLOCKED' };
  const document = expect.stringContaining('createNote');
  expect(client.status.get().error).toMatchObject(error);
  expect(unsentOf(client)).toMatchObject([
    { id, document, operationName: 'AddNote', variables: { id: 'b' }, queuedAt, error },
    { variables: { id: 'c' }, error: undefined },
  ]);
  expect(unsentOf(client)[1]).toBe(later);
  await sentWithin(60_000);
  expect(client.status.get()).toMatchObject({ unsent: [], refused: [{ id }] });
  expect(await later?.cancel()).toBe(false);
});

describe.each(['sends', 'follows'])('in the tab that %s, cancel', (role) => {
  async function openTabs() {
    const field = await openQueuingField();
    const leader = field.openTab().client;
    await leader.synced();
    return role === 'sends' ? { ...field, client: leader, other: field.client } : { ...field, other: leader };
  }

  it('takes a mutation back offline, and hands back what builds on it', async () => {
    const { world, device, client, other, stored } = await openTabs();
    device.goOffline();
    await write(other, 'a');
    await other.execute('mutation { updateNote(id: "a", set: { text: "more" }) { __typename } }');
    await write(other, 'b');
    await world.pass(100);
    const [seenByOther] = unsentOf(other);

    expect(await unsentOf(client)[0]?.cancel()).toBe(true);
    expect(await shownBy(client)).toEqual({ notes: ['b'], visits: 1 });
    await world.pass(100);
    expect(await shownBy(other)).toEqual({ notes: ['b'], visits: 1 });
    expect(await seenByOther?.cancel()).toBe(true);
    expect(refusals(other)).toEqual(['PRECONDITION_FAILED']);
    device.goOnline();
    await client.synced();
    expect(await stored()).toEqual({ notes: ['b'], visits: 1 });
  });

  it('stops a long upload', async () => {
    const { world, client, line, slowDown, textOf, sentWithin, stored } = await openTabs();
    slowDown();
    await write(client, 'a', textOf(700_000));
    await write(client, 'b');
    await world.pass(10_000);
    expect(await unsentOf(client)[0]?.cancel()).toBe(true);
    await sentWithin(8_000);
    await world.settled();
    expect(await stored()).toEqual({ notes: ['b'], visits: 1 });
    expect(line.bytes.up).toBeLessThan(100_000);
  });

  it('says whether a mutation counts, at any moment of its way', async () => {
    const { world, client, line, stored } = await openTabs();
    line.delay(10);
    const notes: string[] = [];
    for (let wait = 0; wait < 40; wait += 2) {
      await write(client, `n${wait}`);
      const [entry] = unsentOf(client);
      await world.pass(wait);
      if (!(await entry?.cancel())) notes.push(`n${wait}`);
    }
    await world.settled();
    expect(notes.length).toSatisfy((count: number) => count > 0 && count < 20);
    expect(await stored()).toEqual({ notes: notes.sort(), visits: notes.length });
    expect(await shownBy(client)).toEqual(await stored());
    expect(refusals(client)).toEqual([]);
  });

  it('ends the wait of a caller in another tab', async () => {
    const { world, site, proxy, client, other } = await openTabs();
    await upsert(site.at(0), 'reports', { _id: 'r', job: 'roof', text: 'old' });
    proxy.behaviour = { firewall: { blocks: isOfB, answer: 403 } };
    await write(client, 'b');
    await world.pass(100);
    const result = other.execute('mutation { updateReport(id: "r", set: { text: "new" }) { report { job { _id } } } }');
    await world.pass(1_000);
    expect(await Promise.all(unsentOf(client).map(({ cancel }) => cancel()))).toEqual([true, true]);
    expect(codeOf(await result)).toBe('CANCELLED');
    await world.settled();
    expect((await client.execute('{ report(id: "r") { text } }')).data).toEqual({ report: { text: 'old' } });
  });
});

it.each([
  ['everything', ['a', 'c']],
  ['answers', ['a', 'b', 'c']],
] as const)('a cancellation outlasts a restart, after the line has lost %s', async (lost, notes) => {
  const { world, device, line, tab, client, openTab, stored } = await openQueuingField();
  await write(client, 'a');
  await client.synced();
  line.freeze(lost);
  await write(client, 'b');
  await world.pass(500);
  device.goOffline();
  await write(client, 'c');
  const outcome = unsentOf(client)[0]?.cancel();
  await world.pass(500);
  await tab.close();
  await expect(outcome).rejects.toMatchObject({ code: 'OUTCOME_UNKNOWN' });

  device.goOnline();
  const next = openTab().client;
  await next.synced();
  expect(await stored()).toEqual({ notes, visits: notes.length });
  expect(next.status.get()).toMatchObject({ unsent: [], refused: [] });
});

it('cancels a mutation that waits for its file', async () => {
  await openWorld();
  const site = await World.present.openSite({ settings: crewSite, replicas: 2 });
  const { ann, job } = await newCrew(site);
  const client = await ann.syncedTab(app);
  ann.goOffline();
  await snap(client, job, photoOf(1_000));
  const id = await snap(client, job, photoOf(2_000));

  expect(await unsentOf(client)[0]?.cancel()).toBe(true);
  ann.goOnline();
  await client.synced();
  expect(await imagesAt(site.at(0), job)).toMatchObject([{ id }]);
  expect(refusals(client)).toEqual([]);
});

it('cancels many mutations in one step, after a restart', async () => {
  const { world, device, tab, client, openTab } = await openQueuingField();
  device.goOffline();
  for (let count = 0; count < 50; count += 1) await write(client, `n${count}`);
  tab.kill();
  const next = openTab().client;
  await world.pass(1_000);
  const lengths = new Set([unsentOf(next).length]);
  next.status.subscribe(() => lengths.add(unsentOf(next).length));
  await Promise.all(unsentOf(next).map(({ cancel }) => cancel()));
  await world.pass(100);

  expect([...lengths]).toEqual([50, 0]);
  expect([...(await device.storage.read('')).keys()].filter((key) => key.includes('outbox write'))).toEqual([]);
});

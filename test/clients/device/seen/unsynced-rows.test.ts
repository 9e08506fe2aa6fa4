/** W8. A write replaces only what its user has seen, also of the rows that the device does not sync. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld } from '../../../world/present.ts';
import { openWorkshop, overBudget } from './workshop.ts';

beforeEach(openWorld);

const mutation = (fields: string) => `mutation { ${fields} { __typename } }`;
const removeJob = mutation('removeJob(id: "roof")');
const removeRemark = mutation('removeRemark(id: "leak")');
const upsert = mutation('upsertRemark(remark: { _id: "leak", text: "Bob" })');
const update = mutation('updateRemark(id: "leak", set: { text: "Bob" })');
const addRemark = 'upsertRemark(remark: { _id: "new", job: "roof", text: "Ann" })';
const remarkScreen = '{ remark(id: "leak") { text } }';
const remarkList = '{ remarks(where: { job: { is: { _id: { eq: "roof" } } } }) { nodes { text } } }';
const optimistic = { rewordAtServer: () => undefined };

const offlineEdits = {
  'an upsert': upsert,
  'a shared mutation': mutation('reword(id: "leak", text: "Bob")'),
  'a shared mutation that finds its rows': mutation('rewordAll(text: "Bob")'),
  'a mutation with an optimistic function': mutation('rewordAtServer(id: "leak", text: "Bob")'),
};

describe('the removal of a job', () => {
  it.each([
    ['no remarks', undefined],
    ['only their count', '{ jobs { nodes { remarks { totalCount } } } }'],
    ['the remarks of another job', '{ job(id: "door") { remarks { nodes { text } } } }'],
  ])('is refused for a remark that was added while Bob, who has opened %s, was offline', async (_, screen) => {
    const { device, bob, open, annWrites, asAnn, deliver } = await openWorkshop();
    if (screen) await open(screen);

    device.goOffline();
    await annWrites(addRemark);
    await bob.execute(removeJob);

    expect(await deliver()).toEqual(['PRECONDITION_FAILED']);
    expect(await asAnn('{ remark(id: "new") { text } }')).toEqual({ remark: { text: 'Ann' } });

    await bob.status.get().refused[0]?.retry();
    expect(await deliver()).toEqual([]);
    expect(await asAnn('{ remarks { totalCount } }')).toEqual({ remarks: { totalCount: 0 } });
  });

  it('is refused if the network failed in silence, and delivers the request late', async () => {
    const { world, device, bob, annWrites, deliver } = await openWorkshop();

    device.line.freeze();
    await annWrites(addRemark);
    await bob.execute(removeJob);
    await world.pass(2_500);

    expect(await deliver()).toEqual(['PRECONDITION_FAILED']);
  });

  it('is refused after a restart of the device', async () => {
    const { device, tab, openTab, annWrites, deliver } = await openWorkshop();
    device.goOffline();
    await annWrites(addRemark);
    await tab.client.execute(removeJob);
    await tab.close();

    expect(await deliver(openTab().client)).toEqual(['PRECONDITION_FAILED']);
  });

  it('takes the remarks from before the last contact', async () => {
    const { device, bob, annWrites, asAnn, deliver } = await openWorkshop();
    await annWrites(addRemark);
    await bob.synced();

    device.goOffline();
    await bob.execute(removeJob);

    expect(await deliver()).toEqual([]);
    expect(await asAnn('{ remarks { totalCount } }')).toEqual({ remarks: { totalCount: 0 } });
  });

  it('takes all remarks that Bob never loaded while he is online', async () => {
    const { device, bob, annWrites, asAnn, deliver } = await openWorkshop();
    device.line.delay(400);
    await annWrites(addRemark);

    await bob.execute(removeJob);

    expect(await deliver()).toEqual([]);
    expect(await asAnn('{ remarks { totalCount } }')).toEqual({ remarks: { totalCount: 0 } });
  });

  it.each([
    ['syncs', [{ collection: 'jobs' }]],
    ['lacks', []],
  ])('that the device %s is refused for an edit of a remark that the server had shown before', async (_, sync) => {
    const { bob, annSets, deliver, texts } = await openWorkshop({ sync });
    await bob.execute(remarkList);
    await annSets('Ann');
    await bob.synced();

    await bob.execute(removeJob);

    expect(await deliver()).toEqual(['PRECONDITION_FAILED']);
    expect(await texts()).toEqual(['Ann']);
  });
});

describe.each(Object.entries(offlineEdits))('%s', (_, edit) => {
  it('keeps an edit that was made while Bob was offline, in a collection that he never opened', async () => {
    const { device, bob, annSets, deliver, texts } = await openWorkshop({ optimistic });

    device.goOffline();
    await annSets('Ann');
    await bob.execute(edit);

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('replaces the value that the server has shown, and keeps a later one', async () => {
    const { device, bob, open, annSets, deliver, texts } = await openWorkshop({ ...overBudget, optimistic });
    await open(remarkList);
    await annSets('seen');

    device.goOffline();
    await bob.execute(edit);
    await deliver();
    expect(await texts()).toEqual(['Bob']);

    device.goOffline();
    await annSets('Ann');
    await bob.execute(edit);
    await deliver();
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('keeps an edit from after the answer that showed the row, although Bob was online since', async () => {
    const { bob, annSets, deliver, texts } = await openWorkshop({ ...overBudget, optimistic });
    await bob.execute(remarkScreen);
    await annSets('Ann');
    await bob.synced();

    await bob.execute(edit);

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('replaces the value of a row that Bob never loaded while he is online', async () => {
    const { bob, annSets, deliver, texts } = await openWorkshop({ optimistic });
    await annSets('Ann');

    await bob.execute(edit);

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob']);
  });
});

describe('a form with basedOn()', () => {
  it.each([
    ['an update', update],
    ['an upsert', upsert],
    ['a mutation that is never queued', mutation('rewordAtServer(id: "leak", text: "Bob")')],
  ])('on a list beyond the budget keeps the text that arrives under it, for %s', async (_, save) => {
    const { bob, open, annSets, deliver, texts } = await openWorkshop(overBudget);
    await open(remarkList);
    await annSets('seen');
    const basedOn = bob.basedOn();
    await annSets('Ann');

    await bob.execute(save, {}, { basedOn });

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('does not conflict with its own earlier saves, queued or not', async () => {
    const { bob, open, deliver, texts } = await openWorkshop();
    await open(remarkList);
    const basedOn = bob.basedOn();

    await bob.execute(update, {}, { basedOn });
    for (const text of ['second', 'third'])
      await bob.execute(mutation(`rewordAtServer(id: "leak", text: "${text}")`), {}, { basedOn });

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['third']);
  });

  it('settles the conflict when it is opened again', async () => {
    const { bob, open, annSets, deliver, texts } = await openWorkshop(overBudget);
    await open(remarkList);
    const first = bob.basedOn();
    await annSets('Ann');
    await bob.execute(update, {}, { basedOn: first });
    await deliver();

    await bob.execute(update, {}, { basedOn: bob.basedOn() });

    await deliver();
    expect(await texts()).toEqual(['Bob']);
  });

  it('applies to a row that Bob never loaded, also online', async () => {
    const { bob, annSets, deliver, texts } = await openWorkshop();
    const basedOn = bob.basedOn();
    await annSets('Ann');

    await bob.execute(update, {}, { basedOn });

    await deliver();
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('counts the answer of the server if the row has been synced since', async () => {
    const { world, bob, annSets, deliver, texts } = await openWorkshop();
    await annSets('seen');
    const first = await bob.execute(remarkScreen);
    const basedOn = bob.basedOn();
    await world.pass(3_000);
    await annSets('Ann');

    await bob.execute(update, {}, { basedOn });

    expect(first).toMatchObject({ data: { remark: { text: 'seen' } }, extensions: { source: 'server' } });
    expect((await bob.execute(remarkScreen)).extensions.source).toBe('device');
    await deliver();
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('loses nothing in another tab, which knows only its token', async () => {
    const { bob, open, openTab, annSets, deliver, texts } = await openWorkshop(overBudget);
    await open(remarkList);
    const basedOn = bob.basedOn();
    await annSets('Ann');
    const other = openTab().client;
    await open(remarkList, other);

    await other.execute(update, {}, { basedOn });

    await deliver(other);
    expect(await texts()).toEqual(['Bob', 'Ann']);
  });

  it('gives a token that the server takes', async () => {
    const { bob, open } = await openWorkshop(overBudget);
    await open(remarkList);

    const answer = await bob.connection.request('{ __typename }', {}, { token: bob.basedOn() });

    expect(answer.data).toEqual({ __typename: 'Query' });
  });
});

it('replaces a row that Bob never loaded if his device has only just started', async () => {
  const { device, tab, openTab, annSets, deliver, texts } = await openWorkshop({ sync: [] });
  await tab.close();
  await annSets('Ann');
  device.line.delay(100);
  const { client } = openTab();

  await client.execute(update);

  await deliver(client);
  expect(await texts()).toEqual(['Bob']);
});

it('keeps the edit that has taken a row out of the scopes', async () => {
  const sync = [{ collection: 'remarks', where: { job: { is: { _id: { eq: 'roof' } } } } }];
  const { bob, annWrites, deliver, texts } = await openWorkshop({ sync });
  await annWrites('updateRemark(id: "leak", set: { job: "door", text: "Ann" })');

  await bob.execute(update);

  await deliver();
  expect(await texts()).toEqual(['Bob', 'Ann']);
});

it('does not bring back a row that the server showed, and that was removed while Bob was offline', async () => {
  const { device, bob, open, annWrites, deliver, texts } = await openWorkshop(overBudget);
  await open(remarkList);

  device.goOffline();
  await annWrites('removeRemark(id: "leak")');
  await bob.execute(upsert);

  expect(await deliver()).toEqual(['DOCUMENT_NOT_FOUND']);
  expect(await texts()).toBeNull();
});

it.each([
  ['does not bring back a row that had left the device, and was then removed unseen', 'offline', null],
  ['creates a row again whose removal the device has shown', 'online', ['Bob']],
])('%s', async (_, network, expected) => {
  const { device, bob, open, annWrites, deliver, texts } = await openWorkshop();
  const stop = await open(remarkList);
  if (network === 'offline') {
    await annWrites('updateRemark(id: "leak", set: { job: "door" })');
    device.goOffline();
  }
  await annWrites('removeRemark(id: "leak")');
  stop();

  await bob.execute(upsert);

  expect(await deliver()).toEqual(expected ? [] : ['DOCUMENT_NOT_FOUND']);
  expect(await texts()).toEqual(expected);
});

it('takes a second removal from a live list that does not show the changed field', async () => {
  const { world, bob, open, annWrites, texts } = await openWorkshop(overBudget);
  await open(remarkList);
  await annWrites('updateRemark(id: "leak", set: { tag: "urgent" })');

  const first = await bob.execute(removeRemark);
  await world.pass(1_000);
  const second = await bob.execute(removeRemark);

  expect(first.errors?.[0]?.extensions?.code).toBe('PRECONDITION_FAILED');
  expect(second.errors).toBeUndefined();
  expect(await texts()).toBeNull();
});

it.each([
  [
    'a mutation that only the server runs',
    'mutation { rewordAtServer(id: "leak", text: "own") { __typename _id text } }',
  ],
  ['a queued mutation', 'mutation { updateRemark(id: "leak", set: { tag: "own" }) { remark { _id text } } }'],
])('counts the result of %s as seen', async (_, write) => {
  const { bob, annSets, deliver, texts } = await openWorkshop(overBudget);
  await bob.execute(remarkScreen);
  await annSets('Ann');
  await bob.execute(write);

  await bob.execute(update);

  await deliver();
  expect(await texts()).toEqual(['Bob']);
});

it('counts the events of a subscription that the server answers', async () => {
  const { bob, open, annSets, deliver, texts } = await openWorkshop(overBudget);
  const stop = await open('subscription { remark(id: "leak") { remark { _id text } } }');
  stop();
  await annSets('Ann');

  await bob.execute(update);

  await deliver();
  expect(await texts()).toEqual(['Bob', 'Ann']);
});

/** A row that only the server has shown may be missing where its write arrives: removed since, or not there yet. */
import { beforeEach, describe, expect, it } from 'vitest';
import { openWorld } from '../../../world/present.ts';
import { asAdmin } from '../../adapters/members.ts';
import { openWorkshop, overBudget } from './workshop.ts';

beforeEach(openWorld);

const remarkList = '{ remarks { nodes { text } } }';
const upsert = 'mutation { upsertRemark(remark: { _id: "leak", text: "Bob" }) { __typename } }';

describe('an online upsert of a row that a colleague has removed', () => {
  it('is refused if the network has lost the news of the removal', async () => {
    const { world, device, bob, open, annWrites, deliver, texts } = await openWorkshop(overBudget);
    await open(remarkList);
    device.line.freeze('answers');
    await annWrites('removeRemark(id: "leak")');

    void bob.execute(upsert);

    await world.pass(1_000);
    expect(await deliver()).toEqual(['DOCUMENT_NOT_FOUND']);
    expect(await texts()).toBeNull();
  });

  it('is refused if the app has read the row once, and heard nothing since', async () => {
    const { world, bob, openTab, annWrites, deliver, texts } = await openWorkshop(overBudget);
    await bob.close();
    const { client } = openTab();
    await client.execute(remarkList);
    await world.settled();
    await annWrites('removeRemark(id: "leak")');

    await client.execute(upsert);

    expect(await deliver(client)).toEqual(['DOCUMENT_NOT_FOUND']);
    expect(await texts()).toBeNull();
  });

  it('is refused if the removal was an erasure', async () => {
    const { world, site, device, bob, open, deliver, texts } = await openWorkshop(overBudget);
    await open(remarkList);
    device.line.freeze('answers');
    await asAdmin(site.at(0), 'mutation { erase(collection: "remarks", id: "leak") { __typename } }');
    await world.pass(1_000);

    void bob.execute(upsert);

    await world.pass(1_000);
    expect(await deliver()).toEqual(['DOCUMENT_NOT_FOUND']);
    expect(await texts()).toBeNull();
  });

  it.each(['live', 'read again'])('creates the row if a list that is %s has shown the removal', async (list) => {
    const { bob, open, annWrites, deliver, texts } = await openWorkshop(overBudget);
    const stop = await open(remarkList);
    if (list !== 'live') stop();
    await annWrites('removeRemark(id: "leak")');
    if (list !== 'live') await bob.execute(remarkList);

    await bob.execute(upsert);

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob']);
  });

  it('creates the row if the device never loaded it', async () => {
    const { bob, annWrites, deliver, texts } = await openWorkshop(overBudget);
    await annWrites('removeRemark(id: "leak")');

    await bob.execute(upsert);

    expect(await deliver()).toEqual([]);
    expect(await texts()).toEqual(['Bob']);
  });
});

it.each([
  ['is cut off', 1, 10_000, false],
  ['has yet to hear from a replica that was cut off', 0, 1_000, false],
  ['has given the device a later token', 0, 1_000, true],
])(
  'W4: the edit of a shown row counts although its replica lacks the row, and %s',
  async (_, cutOff, milliseconds, hasContact) => {
    const options = { autoSync: false, sync: [{ collection: 'jobs' }] };
    const { world, site, device, bob, annWrites, asAnn, deliver } = await openWorkshop(options);
    device.line.leadTo(site.at(0));
    device.line.reset();
    await world.pass(3_000);
    site.at(cutOff).cutFromRedis('reset');
    await annWrites('upsertRemark(remark: { _id: "new", job: "roof", text: "Ann" })');
    await bob.execute(remarkList);
    device.line.leadTo(site.at(1));
    device.line.reset();
    if (hasContact) {
      await asAdmin(site.at(1), 'mutation { updateJob(id: "door", set: { title: "Gate" }) { __typename } }');
      await world.pass(3_000);
    }
    const update = 'mutation { updateRemark(id: "new", set: { text: "Bob" }) { __typename } }';

    void bob.execute(update);

    await world.pass(milliseconds);
    site.at(cutOff).healRedis();
    expect(await deliver()).toEqual([]);
    expect(await asAnn('{ remark(id: "new") { text } }')).toEqual({ remark: { text: 'Bob' } });
  },
);

/** Writes of released clients to collections that they do not sync, at today's server. */
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { openWorkshop } from '../clients/device/seen/workshop.ts';
import { openWorld } from '../world/present.ts';
import { deviceReleases, loadRelease, type Release } from './in-world.ts';

beforeEach(openWorld);

const onlyJobs = { autoSync: undefined, resolvers: undefined, sync: [{ collection: 'jobs' }] };
const addRemark = 'upsertRemark(remark: { _id: "new", job: "roof", text: "Ann" })';
const removeJob = 'mutation { removeJob(id: "roof") { __typename } }';

describe.each(deviceReleases)('a removal by the client of %s', (commit) => {
  let release: Release;
  beforeAll(async () => {
    release = await loadRelease(commit);
  });
  afterAll(() => release[Symbol.asyncDispose]());

  it.each(['that client', "today's client"])('keeps a remark from its time offline, if %s sends it', async (sender) => {
    const { world, device, tab, annWrites, asAnn, deliver } = await openWorkshop(onlyJobs, release.client);
    device.goOffline();
    await annWrites(addRemark);
    await tab.client.execute(removeJob);
    await world.pass(20_000);
    if (sender !== 'that client') await tab.close();

    const { client } = sender === 'that client' ? tab : device.openTab(onlyJobs);

    expect(await deliver(client)).toEqual(['PRECONDITION_FAILED']);
    expect(await asAnn('{ remark(id: "new") { text } }')).toEqual({ remark: { text: 'Ann' } });
  });

  it('takes all remarks while it is online, also on a slow network', async () => {
    const { device, bob, annWrites, asAnn, deliver } = await openWorkshop(onlyJobs, release.client);
    device.line.delay(800);
    await annWrites(addRemark);

    await bob.execute(removeJob);

    expect(await deliver()).toEqual([]);
    expect(await asAnn('{ remarks { totalCount } }')).toEqual({ remarks: { totalCount: 0 } });
  });
});

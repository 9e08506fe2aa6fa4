/** How the files of a device reach the server, and what the mutations do meanwhile. */
import { afterAll, afterEach, beforeAll, describe, expect, it, onTestFinished, vi } from 'vitest';
import { deviceFileLimits } from '../../../../common/limits/devices.ts';
import type { WorldServer } from '../../../world/server.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin, upsert } from '../../adapters/members.ts';
import { admit, Device, expel, newMember, replicated } from '../site.ts';
import {
  addPhoto,
  app,
  crewSite,
  hashOf,
  imagesAt,
  jobAt,
  newCrew,
  photoOf,
  setJob,
  snap,
  storedBytes,
  Uplink,
  withFiles,
} from './crew.ts';

let world: World;
let site: Site;
let server: WorldServer;
beforeAll(async () => {
  world = await World.open();
  site = await world.openSite({ settings: crewSite, replicas: 2 });
  server = site.at(0);
});
afterAll(() => world[Symbol.asyncDispose]());
afterEach(() => void vi.restoreAllMocks());

const { chunkBytes, uploadKeptMilliseconds } = deviceFileLimits;
const film = () => photoOf(3 * chunkBytes);

/** A device whose large uploads do not end until the test says so. */
async function slowCrew() {
  const [crew, uplink] = [await newCrew(site), new Uplink()];
  uplink.isSlow = true;
  const options = { ...app, fetch: uplink.fetch };
  const client = await crew.ann.syncedTab(options);
  const finish = async () => {
    uplink.isSlow = false;
    world.browser.announce('online');
    await world.settled();
    expect(client.status.get().waiting).toBe(0);
    await client.synced();
  };
  return { ...crew, uplink, options, client, finish };
}

describe('an upload', () => {
  it('goes on where it was after a restart', async () => {
    const { ann, job, uplink, options, client } = await slowCrew();
    const blob = film();
    const id = await snap(client, job, blob);
    await world.settled();
    expect(client.files.status.get().uploads).toEqual([{ id, loaded: chunkBytes, size: blob.size }]);

    await client.close();
    uplink.isSlow = false;
    await ann.syncedTab(options);

    expect(await imagesAt(server, job)).toMatchObject([{ id, sha256: await hashOf(blob) }]);
    expect(uplink.sent).toBe(blob.size);
  });

  it('pauses for longer while its chunks fail and other requests pass', async () => {
    const { job, client } = await slowCrew();
    await snap(client, job, film());
    await world.pass(20_000);
    using requests = vi.spyOn(globalThis, 'fetch');

    await world.pass(60_000);

    expect(requests.mock.calls.length).toBeGreaterThan(5);
    expect(requests.mock.calls.length).toBeLessThan(30);
  });

  it('goes on within a chunk after a cut', async () => {
    const { ann, job } = await newCrew(site);
    const [client, blob, [link]] = [await ann.syncedTab(app), film(), ann.http.links];
    const frozen = link?.freezeAfter(1.5 * chunkBytes);
    const id = await snap(client, job, blob);

    await frozen;
    ann.goOnline();
    await world.settled();
    expect(await imagesAt(server, job)).toMatchObject([{ id, sha256: await hashOf(blob) }]);

    expect(link?.asked).toBeLessThan(blob.size + chunkBytes);
  });

  it('begins anew at a replica that lacks it', async () => {
    const { ann, job, client, finish } = await slowCrew();
    const id = await snap(client, job, film());
    await world.settled();
    expect(client.files.status.get().uploads).toMatchObject([{ loaded: chunkBytes }]);

    ann.goOnline(1);
    await finish();

    expect(await imagesAt(site.at(1), job)).toMatchObject([{ id }]);
  });

  it('ends behind a load balancer that takes the replicas in turn', async () => {
    const { ann, job } = await newCrew(site);
    let turn = 0;
    const balanced = (url: string, init: RequestInit) => {
      const { pathname, search } = new URL(url);
      return fetch(new URL(pathname + search, site.replicas[turn++ % 2]?.url), init);
    };
    const client = await ann.syncedTab({ ...app, fetch: balanced });

    const ids = [await snap(client, job, film()), await snap(client, job, photoOf(10))];
    await client.synced();

    expect(client.status.get().refused).toEqual([]);
    expect((await imagesAt(server, job)).map(({ id }) => id).sort()).toEqual(ids.sort());
  });

  it('is waited for by a replica that has not heard of it', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab(app);
    site.at(1).cutFromRedis('silently');
    onTestFinished(() => site.at(1).healRedis());
    const { id } = await client.files.add(photoOf(10));
    await world.settled();
    expect(await client.files.state(id)).toBe('SYNCED');

    ann.goOnline(1, 0);
    const before = ann.http.links[1]?.asked ?? 0;
    await client.execute(addPhoto, { job, image: id });
    await world.settled();
    expect(ann.http.links[1]?.asked).toBeGreaterThan(before + 1_000);
    site.at(1).healRedis();
    await client.synced();
    await replicated(site);

    expect([client.status.get().refused, await imagesAt(server, job)]).toMatchObject([[], [{ id }]]);
  });

  it('is made again if the server may have dropped it before its mutation', async () => {
    const [{ ann, job }, uplink] = [await newCrew(site), new Uplink()];
    const client = await ann.syncedTab({ ...app, fetch: uplink.fetch });
    const { id } = await client.files.add(photoOf(10));
    await client.synced();
    await client.close();
    const { storage } = ann;
    const [[key, entry] = []] = [...(await storage.read(''))].filter(([name]) => name.includes('file entry'));
    const { own } = Object(entry);
    const uploaded = { ...own.uploaded, at: own.uploaded.at - uploadKeptMilliseconds - 1 };
    await storage.update([], () => new Map([[String(key), { ...Object(entry), own: { ...own, uploaded } }]]));
    ann.goOffline();

    const restarted = ann.tab({ ...app, fetch: uplink.fetch });
    await restarted.execute(addPhoto, { job, image: id });
    expect(await restarted.files.state(id)).toBe('LOCAL');
    ann.goOnline();
    await restarted.synced();

    expect([uplink.sent, await imagesAt(server, job)]).toMatchObject([20, [{ id }]]);
  });
});

describe("a colleague's file that the device has", () => {
  async function sharedPhoto() {
    const crew = await newCrew(site);
    const [author, blob] = [await crew.ann.syncedTab(app), photoOf(1_000)];
    const id = await snap(author, crew.job, blob);
    await author.synced();
    const client = await crew.bob.syncedTab(withFiles);
    crew.bob.goOffline();
    await client.execute(`mutation { removePhotos(where: { jobId: { eq: "${crew.job}" } }) { __typename } }`);
    await client.execute(addPhoto, { job: crew.otherJob, image: id });
    return { ...crew, client, id };
  }

  it('is uploaded if the user has lost the right to it before their mutation arrives', async () => {
    const { bob, job, otherJob, client, id } = await sharedPhoto();
    await client.execute(setJob, { job: otherJob, set: { status: 'DONE' } });

    bob.goOnline();
    await client.synced();

    expect(client.status.get().refused).toEqual([]);
    expect([await imagesAt(server, job), await imagesAt(server, otherJob)]).toMatchObject([[], [{ id }]]);
  });

  it('does not stay once its mutation is refused and dismissed', async () => {
    const { bob, board, members, client } = await sharedPhoto();
    await expel(server, board, members.bob);

    bob.goOnline();
    await client.synced();
    expect(client.status.get().refused.flatMap(({ files }) => files)).toHaveLength(1);
    for (const { dismiss } of client.status.get().refused) await dismiss();

    await world.settled();
    expect(await storedBytes(bob)).toBe(0);
  });
});

describe('while a large file is on its way', () => {
  it('unrelated mutations arrive, those with a small file too', async () => {
    const { job, otherJob, client, finish } = await slowCrew();
    const large = await snap(client, job, film());

    await client.execute(setJob, { job: otherJob, set: { title: 'passed' } });
    const small = await snap(client, job, photoOf(100));

    await world.settled();
    expect(await imagesAt(server, job)).toMatchObject([{ id: small }]);
    expect(await jobAt(server, otherJob)).toMatchObject({ title: 'passed' });
    await finish();
    expect((await imagesAt(server, job)).map(({ id }) => id).sort()).toEqual([large, small].sort());
  });

  it('those that it needs, or that need it, keep their order', async () => {
    const { board, job, otherJob, members, client, finish } = await slowCrew();
    const { id } = await client.files.add(film());
    await client.execute(
      `mutation { upsertPhoto(photo: { _id: "${job}-p", job: "${job}", image: "${id}" }) { __typename } }`,
    );

    await client.execute(`mutation { updatePhoto(id: "${job}-p", set: { caption: "leak" }) { __typename } }`);
    await client.execute(setJob, { job, set: { status: 'DONE' } });
    await client.execute(setJob, { job: otherJob, set: { title: 'passed' } });
    await client.execute(`mutation { removeMembership(id: "${board} ${members.ann.name}") { __typename } }`);
    await world.settled();
    expect(await jobAt(server, otherJob)).toMatchObject({ title: 'passed' });
    expect(client.status.get().waiting).toBe(4);
    expect(await jobAt(server, job)).toMatchObject({ status: 'OPEN' });
    await finish();

    expect(client.status.get().refused).toEqual([]);
    expect(await asAdmin(server, `{ photo(id: "${job}-p") { caption job { status } } }`)).toEqual({
      photo: { caption: 'leak', job: { status: 'DONE' } },
    });
  });

  it('an upsert outside the scopes keeps its order, and holds up no other', async () => {
    const { ann, job, otherJob, options, client: first } = await slowCrew();
    await first.close();
    const client = await ann.syncedTab({ ...options, sync: [{ collection: 'jobs' }] });
    const { id } = await client.files.add(film());
    ann.goOffline();

    await client.execute(
      `mutation { upsertPhoto(photo: { _id: "${job}-p", job: "${job}", image: "${id}" }) { __typename } }`,
    );
    await client.execute(setJob, { job: otherJob, set: { title: 'passed' } });
    await client.execute(setJob, { job, set: { status: 'DONE' } });
    ann.goOnline();

    await world.settled();
    expect(await jobAt(server, otherJob)).toMatchObject({ title: 'passed' });
    expect(client.status.get().waiting).toBe(2);
    expect(await jobAt(server, job)).toMatchObject({ status: 'OPEN' });
  });

  it('a change of what the rules look for keeps its order', async () => {
    const { board, job, otherJob, members, client, finish } = await slowCrew();
    const id = await snap(client, job, film());

    await client.execute(setJob, { job: otherJob, set: { title: 'passed' } });
    await client.execute(
      `mutation { updateMembership(id: "${board} ${members.bob.name}", set: { user: "nobody" }) { __typename } }`,
    );
    await world.settled();
    expect(client.status.get().waiting).toBe(2);
    const count = `{ memberships(where: { boardId: { eq: "${board}" }, user: { eq: "nobody" } }) { totalCount } }`;
    await client.execute(`{ board(id: "${board}") { _id } }`);
    expect(await asAdmin(server, count)).toEqual({ memberships: { totalCount: 0 } });
    await finish();

    expect([await imagesAt(server, job), await asAdmin(server, count)]).toMatchObject([
      [{ id }],
      { memberships: { totalCount: 1 } },
    ]);
  });

  it('one that is refused only because it has passed is sent again in its turn', async () => {
    const { job, otherJob, client, finish } = await slowCrew();
    await asAdmin(server, setJob, { job, set: { code: job } });
    await client.synced();
    const { id } = await client.files.add(film());

    await client.execute(setJob, { job, set: { cover: id, code: `${job} before` } });
    await client.execute(setJob, { job: otherJob, set: { code: job } });
    await world.settled();
    expect(client.status.get().error?.message).toContain('until an older mutation is sent');
    await finish();

    expect([client.status.get().refused, await jobAt(server, otherJob)]).toMatchObject([[], { code: job }]);
  });

  it('the server still answers what the device cannot', async () => {
    const { board, job, client } = await slowCrew();
    await snap(client, job, film());

    const result = await client.execute(`{ board(id: "${board}") { _id } }`);

    expect(result).toMatchObject({ data: { board: { _id: board } }, extensions: { source: 'server' } });
  });
});

describe('a refused mutation', () => {
  it('hands its file back, also after a restart and beyond the cache', async () => {
    const { ann, job, otherJob } = await newCrew(site);
    const options = { ...app, fileCacheBytes: 0 };
    const [first, blob] = [await ann.syncedTab(options), photoOf(1_000)];
    ann.goOffline();
    const id = await snap(first, job, blob);
    await asAdmin(server, setJob, { job, set: { status: 'DONE' } });
    ann.goOnline();
    await first.synced();
    await first.close();

    ann.goOffline();
    const client = ann.tab(options);
    expect(await hashOf(await client.files.get(id))).toBe(await hashOf(blob));
    const [refused] = client.status.get().refused;
    expect(refused).toMatchObject({ error: { code: 'FORBIDDEN' }, files: [id] });
    await refused?.retry({ job: otherJob, image: id });
    ann.goOnline();
    await client.synced();

    expect(await imagesAt(server, otherJob)).toMatchObject([{ id }]);
  });

  it('stays listed with its file if a retry outside the scopes is refused again', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab({ ...app, sync: [{ collection: 'jobs', where: { title: { eq: 'new' } } }] });
    ann.goOffline();
    const { id } = await client.files.add(photoOf(10));
    await client.execute(setJob, { job, set: { cover: id } });
    await asAdmin(server, `mutation { removeJob(id: "${job}") { ids } }`);
    ann.goOnline();
    await client.synced();

    const result = await client.status.get().refused[0]?.retry();

    expect(result).toMatchObject({
      errors: [{ extensions: { code: 'DOCUMENT_NOT_FOUND' } }],
      extensions: { source: 'server' },
    });
    expect(client.status.get().refused).toMatchObject([{ variables: { job }, files: [id] }]);
  });

  it('is one whose file is too large, and later ones arrive', async () => {
    await using strict = await world.openServer({ ...crewSite, MAX_UPLOAD_BYTES: '1000' });
    const member = await newMember('ann');
    await upsert(strict, 'boards', { _id: 'b' });
    await upsert(strict, 'jobs', { _id: 'j', board: 'b' });
    await admit(strict, 'b', member);
    await using device = await Device.open(member, strict);
    const client = await device.syncedTab(app);
    const watched = vi.fn();

    const id = await snap(client, 'j', photoOf(1_001));
    client.files.watch(id, watched);
    await client.execute(setJob, { job: 'j', set: { title: 'later' } });
    await client.synced();

    const error = { code: 'PAYLOAD_TOO_LARGE', message: expect.stringMatching(/valve.jpg.*MAX_UPLOAD_BYTES/) };
    expect(client.status.get().refused).toMatchObject([{ error, files: [id] }]);
    expect(await jobAt(strict, 'j')).toMatchObject({ title: 'later' });
    await world.settled();
    expect(watched.mock.lastCall).toMatchObject([{ state: 'LOCAL', error }]);
    await client.status.get().refused[0]?.retry();
    await client.synced();
    expect(client.status.get().refused).toMatchObject([{ error }]);
    await client.status.get().refused[0]?.dismiss();
    expect((await client.files.get(id)).size).toBe(1_001);
  });
});

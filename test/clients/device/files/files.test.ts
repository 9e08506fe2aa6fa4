/** `client.files`, as one of several members under a membership rule, on two replicas without a bucket. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { FileInfo } from '../../../../clients/files/file-types.ts';
import { StorageError } from '../../../../clients/storage/storage.ts';
import { bearer } from '../../../server/identity/tokens.ts';
import type { WorldServer } from '../../../world/server.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { expel, replicated } from '../site.ts';
import {
  addPhoto,
  app,
  crewSite,
  hashOf,
  imagesAt,
  imagesIn,
  newCrew,
  photoOf,
  photosOf,
  setJob,
  snap,
  storedBytes,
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

describe('a file that is added offline', () => {
  it('fills a required field, outlasts a restart, and reaches a member at the other replica', async () => {
    const { ann, bob, job } = await newCrew(site);
    const [first, blob] = [await ann.syncedTab(app), photoOf(1_300_000)];
    ann.goOffline();

    const { id } = await first.files.add(blob, { filename: 'C:\\DCIM\\Überdruck.jpg', metadata: { floor: -2 } });
    const added = await first.execute(addPhoto, { job, image: id });
    await first.close();
    const client = ann.tab(app);

    const sha256 = await hashOf(blob);
    const image = {
      id,
      filename: 'Überdruck.jpg',
      contentType: 'image/jpeg',
      size: blob.size,
      sha256,
      metadata: { floor: -2 },
    };
    expect(added).toMatchObject({
      data: { upsertPhoto: { photo: { image: { id } } } },
      extensions: { source: 'device' },
    });
    expect(imagesIn((await client.execute(photosOf, { job })).data)).toEqual([image]);
    expect(await client.files.state(id)).toBe('LOCAL');
    expect(await hashOf(await client.files.get(id))).toBe(sha256);
    expect(client.files.status.get().uploads).toEqual([{ id, loaded: 0, size: blob.size }]);

    ann.goOnline();
    await client.synced();
    await replicated(site);
    bob.goOnline(1);
    const other = await bob.syncedTab(app);

    expect(await imagesAt(server, job)).toEqual([image]);
    expect([await client.files.state(id), await other.files.state(id)]).toEqual(['SYNCED', 'REMOTE']);
    const fetched = await other.files.get(id);
    expect([fetched.type, await hashOf(fetched)]).toEqual(['image/jpeg', sha256]);
    bob.goOffline();
    await other.close();
    const restarted = bob.tab(app);
    expect(imagesIn((await restarted.execute(photosOf, { job })).data)).toEqual([image]);
    expect([await restarted.files.state(id), await hashOf(await restarted.files.get(id))]).toEqual(['SYNCED', sha256]);
  });

  it('can be named by a custom mutation, a list and a second document', async () => {
    const { ann, job, otherJob } = await newCrew(site);
    const client = await ann.syncedTab(app);
    const known = await snap(client, job, photoOf(10));
    await client.synced();
    ann.goOffline();

    const { id } = await client.files.add(photoOf(20));
    const snapped = await client.execute(`mutation { snap(job: "${otherJob}", image: "${id}") { image { size } } }`);
    await client.execute(setJob, { job, set: { plans: [id, known] } });
    const plans = `{ job(id: "${job}") { plans { id size } } }`;
    const shown = await client.execute(plans);
    ann.goOnline(1);
    await client.synced();
    await replicated(site);

    expect(snapped.data).toEqual({ snap: { image: { size: 20 } } });
    expect(shown.data).toEqual({
      job: {
        plans: [
          { id, size: 20 },
          { id: known, size: 10 },
        ],
      },
    });
    expect([await asAdmin(server, plans), (await client.execute(plans)).data]).toEqual([shown.data, shown.data]);
    expect(await imagesAt(server, otherJob)).toMatchObject([{ id }]);
  });

  const png = [
    0x89,
    0x50,
    0x4e,
    0x47,
    0x0d,
    0x0a,
    0x1a,
    0x0a,
    0,
    0,
    0,
    13,
    ...Buffer.from('IHDR'),
    ...Array(17).fill(1),
  ];
  const idat = [0, 0, 0, 1, ...Buffer.from('IDAT'), 0, 0, 0, 0, 0];

  it.for([
    {
      what: 'a text',
      bytes: Buffer.from('Größe'),
      type: 'text/plain; charset=utf-8',
      found: 'text/plain',
      isPlain: true,
    },
    { what: 'nothing', bytes: [], type: 'text/csv', found: 'text/csv', isPlain: true },
    {
      what: 'a PNG that is called a JPEG',
      bytes: [...png, ...idat],
      type: 'image/jpeg',
      found: 'image/png',
      isPlain: true,
    },
    {
      what: 'noise that is called a PNG',
      bytes: [1, 2, 3],
      type: 'image/png',
      found: 'application/octet-stream',
      isPlain: true,
    },
    {
      what: 'a program that is called a PNG',
      bytes: Buffer.from('MZ\0\0'),
      type: 'image/png',
      found: 'application/x-msdownload',
      isPlain: false,
    },
    {
      what: 'an archive without a type',
      bytes: [0x42, 0x5a, 0x68, 0],
      type: '',
      found: 'application/x-bzip2',
      isPlain: false,
    },
  ])('keeps its id, and gets the type of its bytes: $what', async ({ bytes, type, found, isPlain }) => {
    const { ann, bob, job, members } = await newCrew(site);
    const [client, file] = [await ann.syncedTab(app), new File([Uint8Array.from(bytes)], 'scan', { type })];

    const { id } = await client.files.add(file);
    await client.execute(addPhoto, { job, image: id });
    await client.synced();

    const image = { id, filename: 'scan', contentType: found };
    expect(await imagesAt(server, job)).toMatchObject([image]);
    expect(imagesIn((await client.execute(photosOf, { job })).data)).toMatchObject([image]);
    const fetched = await (await bob.syncedTab(app)).files.get(id);
    expect([fetched.type, await hashOf(fetched)]).toEqual([found, await hashOf(file)]);
    const body = new FormData();
    body.set('file', file);
    const plain = await fetch(new URL('/attachments', server.url), {
      method: 'POST',
      body,
      headers: bearer(members.ann.token),
    });
    expect(Object(await plain.json()).id === id).toBe(isPlain);
  });

  it('is uploaded before a mutation that goes straight to the server', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab(app);

    const { id } = await client.files.add(photoOf(2_000_000));
    const result = await client.execute(`mutation { setCover(job: "${job}", image: "${id}") { cover { id } } }`);

    expect(result).toMatchObject({ data: { setCover: { cover: { id } } }, extensions: { source: 'server' } });
  });

  it('is uploaded by whichever tab leads', async () => {
    const { ann, job } = await newCrew(site);
    const [follower, leader] = [await ann.syncedTab(app), await ann.syncedTab(app)];
    ann.goOffline();

    const id = await snap(follower, job, photoOf(600_000));
    await world.settled();
    expect(imagesIn((await leader.execute(photosOf, { job })).data)).toMatchObject([{ id }]);
    expect((await leader.files.get(id)).size).toBe(600_000);
    await follower.close();
    ann.goOnline();
    await leader.synced();

    expect(await imagesAt(server, job)).toMatchObject([{ id }]);
  });

  it('is refused with a reason if it is no file, or the device is full', async () => {
    const { ann } = await newCrew(site);
    const { storage } = ann;
    const isLate = (key: string) => /file chunk .* 1 $/.test(key);
    const update: typeof storage.update = (keys, change) =>
      storage.update(keys, (found) => {
        if ([...change(found).keys()].some(isLate)) throw new StorageError(new DOMException('', 'QuotaExceededError'));
        return change(found);
      });
    const { files } = await ann.syncedTab({ ...app, storage: { ...storage, update } });
    const failure = (code: string, message: string) => ({ code, message: expect.stringContaining(message) });

    await expect(files.add(Object({ uri: 'file:///photo.jpg' }))).rejects.toMatchObject(
      failure('BAD_USER_INPUT', 'pass a Blob'),
    );
    await expect(files.add(photoOf(4), { filename: 'a\nb' })).rejects.toMatchObject(
      failure('BAD_USER_INPUT', 'filename'),
    );
    await expect(files.add(photoOf(4), { metadata: { at: Number.NaN } })).rejects.toMatchObject(
      failure('BAD_USER_INPUT', 'metadata.at'),
    );
    await expect(files.add(photoOf(4), { metadata: 'x'.repeat(5_000) })).rejects.toMatchObject(
      failure('PAYLOAD_TOO_LARGE', 'metadata'),
    );
    await expect(files.get('../graphql')).rejects.toMatchObject(failure('BAD_USER_INPUT', 'attachment_'));
    await expect(files.add(photoOf(600_000))).rejects.toMatchObject(failure('STORAGE_FAILED', 'add it again'));
    expect([await storedBytes(ann), files.status.get().uploads]).toEqual([0, []]);
  });
});

describe('the files of others', () => {
  it('come with a scope, with their progress, and also later ones', async () => {
    const { ann, bob, job } = await newCrew(site);
    const [author, blob] = [await ann.syncedTab(app), photoOf(1_200_000)];
    const id = await snap(author, job, blob);
    const cover = await author.files.add(photoOf(50));
    await author.execute(setJob, { job, set: { cover: cover.id } });
    await author.synced();
    const client = await bob.syncedTab(app);
    const seen: FileInfo[] = [];
    client.files.watch(id, (info) => seen.push(info));
    await world.settled();
    expect(seen).toEqual([{ state: 'REMOTE' }]);

    client.sync({ collection: 'photos', files: true });
    await client.synced();
    const later = await snap(author, job, photoOf(30));
    await world.settled();
    expect(await client.files.state(later)).toBe('SYNCED');
    bob.goOffline();

    expect(await hashOf(await client.files.get(id))).toBe(await hashOf(blob));
    await world.settled();
    expect(seen.at(-1)).toEqual({ state: 'SYNCED' });
    expect(seen.some(({ progress = 0 }) => progress > 0 && progress < 1)).toBe(true);
    expect(await client.files.state(cover.id)).toBe('REMOTE');
    await expect(client.files.get(cover.id)).rejects.toThrow('files: true');
  });

  it('leave with the right to read them, also if the device was closed meanwhile', async () => {
    const { ann, bob, job, board, members } = await newCrew(site);
    const author = await ann.syncedTab(app);
    const id = await snap(author, job, photoOf(1_000));
    await author.synced();
    await (await bob.syncedTab(withFiles)).close();
    expect([await storedBytes(ann), await storedBytes(bob)]).toEqual([1_000, 1_000]);

    for (const member of [members.ann, members.bob]) await expel(server, board, member);
    await author.synced();
    const client = await bob.syncedTab(withFiles);

    expect([await storedBytes(ann), await storedBytes(bob)]).toEqual([0, 0]);
    expect(await client.files.state(id)).toBe('NONE');
    await expect(client.files.get(id)).rejects.toMatchObject({ code: 'ATTACHMENT_NOT_FOUND' });
  });

  it('come and go with the rule of their field, and leave no record behind', async () => {
    const { ann, bob, job } = await newCrew(site);
    const author = await ann.syncedTab(app);
    const { id } = await author.files.add(photoOf(70), { filename: 'secret.jpg' });
    await author.execute(setJob, { job, set: { title: 'billed' } });
    await author.execute(setJob, { job, set: { invoice: id } });
    await author.synced();
    const client = await bob.syncedTab({ ...app, sync: [{ collection: 'jobs', files: true }] });
    const stored = async () => JSON.stringify([...(await bob.storage.read(''))]);
    expect([await storedBytes(bob), (await stored()).includes('secret.jpg')]).toEqual([70, true]);

    await asAdmin(server, setJob, { job, set: { title: 'private' } });
    await client.synced();

    expect([await storedBytes(bob), (await stored()).includes('secret.jpg')]).toEqual([0, false]);
  });

  it('are given but not stored if no row of the device names them', async () => {
    const { ann, bob, job } = await newCrew(site);
    const author = await ann.syncedTab(app);
    const id = await snap(author, job, photoOf(600_000));
    await author.synced();
    const { files } = await bob.syncedTab({ ...app, sync: [{ collection: 'jobs' }] });

    expect([(await files.bytes(id)).length, await files.state(id), await storedBytes(bob)]).toEqual([
      600_000,
      'REMOTE',
      0,
    ]);
  });

  it('stay with their user, and go with clear()', async () => {
    const { ann, job, members } = await newCrew(site);
    const client = await ann.syncedTab(app);
    ann.goOffline();
    const id = await snap(client, job, photoOf(100));

    ann.token = members.bob.token;
    ann.goOnline();
    await client.synced();
    expect([await client.files.state(id), await imagesAt(server, job)]).toEqual(['NONE', []]);
    ann.goOffline();
    ann.token = members.ann.token;
    expect(await client.files.state(id)).toBe('LOCAL');

    await client.clear();
    expect(await storedBytes(ann)).toBe(0);
  });
});

describe('the cache', () => {
  const small = { ...app, fileCacheBytes: 2_500 };

  it('keeps all that the server lacks, and then only what was used last', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab(small);
    ann.goOffline();
    const ids: string[] = [];
    for (let count = 0; count < 5; count += 1) ids.push(await snap(client, job, photoOf(1_000)));
    expect(await storedBytes(ann)).toBe(5_000);

    ann.goOnline();
    await client.synced();
    expect(await imagesAt(server, job)).toHaveLength(5);
    await world.settled();
    expect(await storedBytes(ann)).toBe(2_000);

    for (const id of ids) expect((await client.files.get(id)).size).toBe(1_000);
    expect(await storedBytes(ann)).toBe(2_000);
    expect(await client.files.state(ids[4] ?? '')).toBe('SYNCED');
  });

  it('keeps the files of a form that is not saved yet', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab({ ...app, fileCacheBytes: 0 });
    const { id } = await client.files.add(photoOf(1_000));
    await client.synced();
    ann.goOffline();

    expect((await client.execute(addPhoto, { job, image: id })).errors).toBeUndefined();
  });

  it('says so if the files of a scope do not fit, and fetches none twice', async () => {
    const { ann, bob, job } = await newCrew(site);
    const author = await ann.syncedTab(app);
    for (let count = 0; count < 4; count += 1) await snap(author, job, photoOf(1_000));
    await author.synced();
    const asked: string[] = [];
    const counting = (url: string, init: RequestInit) => {
      if (url.includes('attachment_')) asked.push(url);
      return fetch(url, init);
    };

    const client = await bob.syncedTab({ ...small, ...withFiles, fetch: counting });

    expect([await storedBytes(bob), asked.length]).toEqual([2_000, 2]);
    expect(client.files.status.get()).toMatchObject({
      downloads: [],
      error: { message: expect.stringContaining('fileCacheBytes') },
    });
  });

  it('evicts a copy, and the only one only by force', async () => {
    const { ann, job } = await newCrew(site);
    const client = await ann.syncedTab(withFiles);
    const { files } = client;
    ann.goOffline();
    const [attached, { id: draft }] = [await snap(client, job, photoOf(10)), await files.add(photoOf(20))];

    await expect(files.evict(attached, { force: true })).rejects.toThrow('unsent or refused mutation');
    await expect(files.evict(draft)).rejects.toThrow('force: true');
    await files.evict(draft, { force: true });
    expect(await files.state(draft)).toBe('NONE');
    ann.goOnline();
    await client.synced();
    await files.evict(attached);
    await client.synced();

    expect([await files.state(attached), await storedBytes(ann)]).toEqual(['REMOTE', 0]);
  });
});

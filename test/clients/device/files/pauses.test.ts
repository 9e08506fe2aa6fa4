/** Transfers that the app cancels or pauses. */
import { createHash } from 'node:crypto';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { newMember } from '../site.ts';
import { app, hashOf, imagesAt, jobAt, photoOf, setJob, snap, withFiles } from './crew.ts';
import { downloadedBy, hashAt, openScene, uploadedBy } from './scene.ts';

let world: World;
beforeEach(async () => {
  world = await World.open();
});
afterEach(() => world[Symbol.asyncDispose]());

const size = 800_000;
const bytesPerSecond = 20_000;
/** Longer than a transfer takes, and than the verdict that it is blocked. */
const longMilliseconds = 300_000;

/** The server has a photo, which the device on its slow line lacks. */
async function withRemotePhoto() {
  const scene = await openScene({}, { replicas: 2 });
  const blob = photoOf(size);
  const id = await scene.share(blob);
  scene.device.line.limit(bytesPerSecond);
  return { ...scene, id, blob, hash: await hashOf(blob) };
}

describe('a signal', () => {
  it.each(['get', 'bytes'] as const)(
    'ends the download of %s, and the next call goes on from there',
    async (method) => {
      const { device, client, id, hash } = await withRemotePhoto();
      const cancel = new AbortController();
      const read = client.files[method](id, { signal: cancel.signal });
      await world.until(() => downloadedBy(client) > size / 4);

      cancel.abort();

      await expect(world.within(1, Promise.resolve(read))).rejects.toBe(cancel.signal.reason);
      await world.pass(longMilliseconds);
      expect(client.files.status.get().downloads).toEqual([]);
      expect(device.line.bytes.down).toBeLessThan(0.7 * size);
      expect(await hashAt(client, id)).toBe(hash);
      expect(device.line.bytes.down).toBeLessThan(1.25 * size);
    },
  );

  it.each([0, 1])('of caller %i leaves the download to the other caller', async (cancelled) => {
    const { device, client, id, hash } = await withRemotePhoto();
    const cancels = [new AbortController(), new AbortController()];
    const reads = cancels.map(({ signal }) => client.files.get(id, { signal }).then(hashOf, ({ name }) => name));
    await world.until(() => downloadedBy(client) > size / 3);

    cancels[cancelled]?.abort();

    expect(await Promise.all(reads)).toEqual([hash, hash].with(cancelled, 'AbortError'));
    expect(device.line.bytes.down).toBeLessThan(1.25 * size);
  });

  it('leaves the download to a scope that wants the file', async () => {
    const { client, id } = await withRemotePhoto();
    const read = client.files.get(id, { signal: AbortSignal.timeout(10_000) });

    client.sync({ collection: 'photos', files: true });

    await expect(read).rejects.toMatchObject({ name: 'TimeoutError' });
    await client.synced();
    expect(await client.files.state(id)).toBe('SYNCED');
  });

  it('that has ended, or is none, rejects the read of a stored file too', async () => {
    const { client } = await openScene();
    const { id } = await client.files.add(photoOf(10));

    await expect(client.files.get(id, { signal: AbortSignal.abort('late') })).rejects.toBe('late');
    await expect(client.files.get(id, JSON.parse('{"signal": {}}'))).rejects.toThrow(/^signal: /);
  });
});

describe('a pause', () => {
  it('holds a running upload, and nothing else', async () => {
    const { server, device, client } = await openScene();
    const blob = photoOf(size);
    device.line.limit(bytesPerSecond);
    const id = await snap(client, 'job', blob);
    await world.until(() => uploadedBy(client) > size / 4);

    client.files.pause();
    await client.execute(setJob, { job: 'other', set: { title: 'passed' } });
    await world.pass(longMilliseconds);

    expect(device.line.bytes.up).toBeLessThan(0.7 * size);
    expect(await jobAt(server, 'other')).toMatchObject({ title: 'passed' });
    expect(await hashAt(client, id)).toBe(await hashOf(blob));
    expect(client.status.get()).toMatchObject({ waiting: 1, error: undefined, refused: [] });
    const { extensions } = await world.within(1_000, client.execute('{ boards { nodes { _id } } }'));
    expect(extensions.source).toBe('server');
    client.files.resume();
    await client.synced();
    expect(await imagesAt(server, 'job')).toMatchObject([{ id, sha256: await hashOf(blob) }]);
    expect(device.line.bytes.up).toBeLessThan(1.25 * size);
  });

  it.each([0, 2 * size])('holds a running get, with a cache of %i bytes', async (fileCacheBytes) => {
    const { device, id, hash } = await withRemotePhoto();
    const { client } = device.openTab({ ...app, fileCacheBytes });
    const read = hashAt(client, id);
    await world.until(() => downloadedBy(client) > size / 4);

    client.files.pause();
    await world.pass(longMilliseconds);

    expect(client.files.status.get()).toMatchObject({ isPaused: true, downloads: [{ id }] });
    expect(device.line.bytes.down).toBeLessThan(0.7 * size);
    client.files.resume();
    expect(await read).toBe(hash);
    expect(device.line.bytes.down).toBeLessThan(1.25 * size);
  });

  it('holds a tab that opens later, outlasts its own tab, and ends from any tab', async () => {
    const { device, tab, client, id } = await withRemotePhoto();
    client.files.pause();

    const second = device.openTab(withFiles).client;
    await world.settled();
    await tab.close();
    const third = device.openTab(withFiles).client;
    await world.pass(longMilliseconds);

    expect(third.files.status.get()).toMatchObject({
      isPaused: true,
      downloads: [{ id, loaded: 0 }],
      error: undefined,
    });
    second.files.resume();
    await third.synced();
    expect(await third.files.state(id)).toBe('SYNCED');
  });

  it('counts before the store is open and for the next user, and ends with the last tab', async () => {
    const { device, tab } = await openScene();
    await tab.close();
    const paused = device.openTab(app);

    paused.client.files.pause();
    await paused.client.synced();
    device.token = (await newMember('bob')).token;
    const { id } = await paused.client.files.add(photoOf(10));
    await world.settled();

    expect(await paused.client.files.state(id)).toBe('LOCAL');
    await paused.close();
    const { client } = device.openTab(app);
    await client.synced();
    expect(await client.files.state(id)).toBe('SYNCED');
  });

  it('lets a waiting get end by its signal or with the client, and holds up no add of that file', async () => {
    const { client, id, blob } = await withRemotePhoto();
    client.files.pause();
    const waiting = client.files.get(id).catch(({ code }) => code);

    await expect(client.files.get(id, { signal: AbortSignal.timeout(1_000) })).rejects.toMatchObject({
      name: 'TimeoutError',
    });
    await client.synced();
    expect(await client.files.add(blob, { filename: 'valve.jpg' })).toEqual({ id });
    await client.close();

    expect(await waiting).toBe('NOT_SYNCED');
  });

  it('at random moments, in two tabs and on two replicas, loses and refuses nothing', async () => {
    const { server, device, client, id, hash } = await withRemotePhoto();
    const leader = device.openTab(withFiles).client;
    const random = world.randomOf('pauses');
    const read = hashAt(client, id);
    await snap(client, 'other', photoOf(size));

    for (let step = 0; step < 100; step += 1) {
      random.pick([client, leader]).files[random.pick(['pause', 'resume'] as const)]();
      if (random.chance(0.7)) await world.pass(random.below(2_000));
    }
    await world.pass(100);
    expect(leader.files.status.get().isPaused).toBe(client.files.status.get().isPaused);
    client.files.resume();
    await leader.synced();
    await world.settled();

    expect(await read).toBe(hash);
    expect(await imagesAt(server, 'other')).toHaveLength(1);
    expect(leader.status.get()).toMatchObject({ error: undefined, refused: [] });
  });
});

it('the option sha256 hashes added and downloaded files', async () => {
  const { server, device, id } = await withRemotePhoto();
  const sizes: number[] = [];
  const sha256 = (bytes: Uint8Array) => {
    sizes.push(bytes.length);
    return createHash('sha256').update(bytes).digest();
  };
  const { client } = device.openTab({ ...app, sha256 });

  await client.files.get(id);
  await snap(client, 'other', photoOf(10));
  await client.synced();
  await world.settled();

  expect(sizes).toEqual([size, 10]);
  expect(await imagesAt(server, 'other')).toHaveLength(1);
  expect(() => device.openTab(JSON.parse('{"sha256": true}'))).toThrow(/^sha256: /);
});

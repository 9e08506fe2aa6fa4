/** An application's blob store, with each feature that touches files. */
import { once } from 'node:events';
import { readdir, utimes } from 'node:fs/promises';
import { createServer } from 'node:http';
import { join } from 'node:path';
import sharp from 'sharp';
import { expect, it, onTestFinished, vi } from 'vitest';
import { backUp } from '../../cli/site/backup.ts';
import { BackupSource } from '../../cli/site/backup-source.ts';
import { restore } from '../../cli/site/restore.ts';
import { timers } from '../../replica/store/machine.ts';
import { readConfiguration } from '../../server/config/configuration.ts';
import { type BlobStore, createTideline, type TidelineOptions } from '../../server/embedded.ts';
import { blobStoreMethods } from '../../uploads/blobs/blob-store.ts';
import { Collector } from '../../uploads/collector.ts';
import crew from '../clients/device/files/collections.ts';
import { app, hashOf, photoOf, snap, withFiles } from '../clients/device/files/crew.ts';
import { admit, Device, newMember } from '../clients/device/site.ts';
import { adminSecret, jwtSecret } from '../server/identity/tokens.ts';
import { startChild } from '../servers/child.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { freePort } from '../servers/free-port.ts';
import { startRedis } from '../servers/redis.ts';
import { silentLogger as logger } from '../servers/silent-logger.ts';
import { clientOf, type TestServer } from '../servers/tideline.ts';
import { tracesOf } from '../servers/traces.ts';
import { root } from '../tidy/source-files.ts';
import { newFolder, openVolume } from '../uploads/blobs/volume.ts';
import chat from './erasure/chat-collections.ts';
import { admin, eraseAda, put, reaches, run } from './erasure/site.ts';

async function open(blobStore: BlobStore, options: TidelineOptions = {}): Promise<TestServer> {
  const dataDir = options.dataDir ?? (await newFolder());
  const tideline = await createTideline({
    collections: chat,
    adminSecret,
    jwtSecret,
    logger,
    blobStore,
    dataDir,
    ...options,
  });
  const port = await freePort();
  const http = createServer(tideline.handler).on('upgrade', tideline.upgrade).listen(port, '127.0.0.1');
  const close = async () => {
    await tideline.close();
    http.close().closeAllConnections();
  };
  onTestFinished(close);
  await Promise.all([once(http, 'listening'), tideline.ready]);
  return { ...clientOf(`http://127.0.0.1:${port}`), dataFolder: dataDir, [Symbol.asyncDispose]: close };
}

async function openReplicas(options: TidelineOptions = {}) {
  const { store, folder } = await openVolume();
  const redis = await startRedis({ appendOnly: false });
  onTestFinished(() => redis[Symbol.asyncDispose]());
  const replica = (replicaId: string) => open(store, { ...options, replicaId, redisUrl: redis.url });
  return { store, folder, a: await replica('a'), b: await replica('b') };
}

function post({ url }: TestServer, content: string | Uint8Array<ArrayBuffer>): Promise<Response> {
  const body = new FormData();
  body.set('file', new Blob([content]), 'file');
  return fetch(`${url}/attachments`, { method: 'POST', body, headers: admin });
}

const idIn = async (response: Promise<Response>): Promise<string> => JSON.parse(await (await response).text()).id;

const download = ({ url }: TestServer, path: string, headers = {}) =>
  fetch(`${url}/attachments/${path}`, { headers: { ...admin, ...headers }, redirect: 'manual' });

const textAt = async (server: TestServer, id: string, headers = {}) =>
  await (await download(server, id, headers)).text();

const tus = { ...admin, 'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream' };

/** Sends half of a file. @returns the upload's path */
async function begin({ url }: TestServer): Promise<string> {
  const headers = { ...tus, 'upload-length': '8', 'upload-metadata': `filename ${btoa('Lovelace.txt')}` };
  const response = await fetch(`${url}/attachments/uploads`, { method: 'POST', headers, body: 'Love' });
  return new URL(response.headers.get('location') ?? '', url).pathname;
}

async function finish({ url }: TestServer, path: string): Promise<string> {
  await fetch(url + path, { method: 'PATCH', headers: { ...tus, 'upload-offset': '4' }, body: 'lace' });
  return await idIn(fetch(url + path, { headers: admin }));
}

const givePhoto = (server: TestServer, photo: string) =>
  run(server, 'mutation ($photo: ID) { upsertUser(user: { _id: "ada", photo: $photo }) { __typename } }', { photo });

it('another replica continues an upload, and serves ranges and images, after the first has stopped', async () => {
  const { a, b } = await openReplicas();
  const picture = sharp({ create: { width: 400, height: 200, channels: 3, background: 'teal' } });
  const image = await idIn(post(a, new Uint8Array(await picture.png().toBuffer())));
  const path = await begin(a);
  await expect.poll(() => textAt(b, image, { range: 'bytes=1-3' })).toBe('PNG');

  await a[Symbol.asyncDispose]();

  expect(await textAt(b, await finish(b, path))).toBe('Lovelace');
  const small = await (await download(b, `${image}?width=100`)).arrayBuffer();
  expect(await sharp(small).metadata()).toMatchObject({ width: 100, height: 50 });
  expect(await readdir(join(b.dataFolder, 'blobs'))).toEqual(['partial']);
});

it("a member's photo reaches a device at the other replica", async () => {
  const { a, b } = await openReplicas({ collections: crew });
  const member = await newMember('ann');
  await put(a, { boards: [{ _id: 'board' }], jobs: [{ _id: 'job', board: 'board' }] });
  await admit(a, 'board', member);
  await using phone = await Device.open(member, a);
  await using tablet = await Device.open(member, b);
  const blob = photoOf(1_200_000);

  const id = await snap(await phone.syncedTab(app), 'job', blob);

  const { files } = await tablet.syncedTab(withFiles);
  await expect.poll(() => files.state(id)).toBe('SYNCED');
  expect(await hashOf(await files.get(id))).toBe(await hashOf(blob));
});

it('the collector deletes old bytes without an attachment and abandoned uploads, and nothing else', async () => {
  const { store, folder } = await openVolume();
  const started = vi.spyOn(Collector.prototype, 'start');
  const server = await open(store);
  const collector = started.mock.contexts.at(-1);
  await givePhoto(server, await idIn(post(server, 'used')));
  await store.create('of-another-program', Buffer.from('other'));
  const kept = await readdir(folder);
  await begin(server);
  await store.create(`00/${'0'.repeat(64)}`, Buffer.from('unused'));
  for (const name of await readdir(folder)) await utimes(join(folder, name), 1, 1);

  if (collector instanceof Collector) await collector.collect();

  expect(await readdir(folder)).toEqual([...kept, expect.stringMatching(/^sites%2F/)]);
});

it('an erasure takes the file and its upload, and names what the store may keep', async () => {
  const { a, b, folder } = await openReplicas();
  await givePhoto(a, await finish(a, await begin(b)));
  expect(await tracesOf(['Lovelace'], { folders: [folder] })).not.toEqual([]);

  await run(a, eraseAda);
  await reaches(a, 'DONE');

  expect(await readdir(folder)).toEqual([]);
  const { erasure } = await run(a, '{ erasure(collection: "users", id: "ada") { outOfReach { place } } }');
  expect(erasure.outOfReach).toContainEqual({ place: expect.stringContaining('blobStore') });
});

it('an erasure is not done while the store keeps its file, and says why', async () => {
  allowLoggedError('the object of blobStore cannot be used');
  allowAnswer(503, '/attachments');
  const { a, b, store, folder } = await openReplicas();
  await givePhoto(a, await idIn(post(a, 'Lovelace')));
  const failing = vi.spyOn(store, 'delete').mockRejectedValue(new Error('the key may not delete'));

  await run(a, eraseAda);

  const report = async () => (await run(b, '{ erasure(collection: "users", id: "ada") { state problem } }')).erasure;
  await expect.poll(report).toEqual({ state: 'FORGETTING', problem: expect.stringContaining('files') });
  failing.mockRestore();
  await reaches(b, 'DONE');
  expect(await report()).toEqual({ state: 'DONE', problem: null });
  expect(await tracesOf(['Lovelace'], { folders: [folder] })).toEqual([]);
  // U7. One of the failed deletes may still arrive.
  const refused = await post(b, 'Lovelace');
  expect(refused.status).toBe(503);
  expect(await refused.text()).toContain('deletes an equal file');
});

const { signal } = new AbortController();
const copying = { timers, logger, signal, allowsIncomplete: false, environment: {} };

async function backUpAt({ url }: TestServer, target: string) {
  const server = new BackupSource(`${url}/graphql`, adminSecret, signal);
  const configuration = () => expect.unreachable('it needs no settings of the server');
  return await backUp(target, { ...copying, server, configuration, waitMilliseconds: 30_000 });
}

async function restoreFrom(target: string, name?: string): Promise<string> {
  const DATA_DIR = await newFolder();
  await restore(readConfiguration({ DATA_DIR }, 'test', root), target, { ...copying, name });
  return DATA_DIR;
}

it("a backup has the files, and a restored copy moves them into a store other than the site's", async () => {
  const { a, store } = await openReplicas();
  const id = await idIn(post(a, 'Lovelace'));
  const target = await newFolder();

  expect(await backUpAt(a, target)).toMatchObject({ files: 1 });
  const dataDir = await restoreFrom(target);

  await expect(open(store, { dataDir })).rejects.toThrow(/^blobStore: it has files already/);
  const other = await openVolume();
  await (await open(other.store, { dataDir }))[Symbol.asyncDispose]();
  expect(await textAt(await open(other.store, { dataDir }), id)).toBe('Lovelace');
  expect(await tracesOf(['Lovelace'], { folders: [dataDir] })).toEqual([]);
});

it('a restore leaves no file in the store that was erased after the backup', async () => {
  const { store, folder } = await openVolume();
  const server = await open(store);
  const target = await newFolder();
  await givePhoto(server, await idIn(post(server, 'Lovelace')));
  const { name } = await backUpAt(server, target);
  await run(server, eraseAda);
  await reaches(server, 'DONE');
  await backUpAt(server, target);
  await server[Symbol.asyncDispose]();

  const dataDir = await restoreFrom(target, name);
  await reaches(await open(store, { dataDir }), 'DONE');

  expect(await tracesOf(['Lovelace'], { folders: [folder, dataDir] })).toEqual([]);
});

it('while the store fails, clients are told to try again, and doctor names the cause', async () => {
  allowLoggedError('the object of blobStore cannot be used');
  allowAnswer(503, '/attachments');
  const { store } = await openVolume();
  const server = await open(store);
  const id = await idIn(post(server, 'text'));
  const findings = await run(server, '{ replica { inspection { findings { kind text } } } }');
  expect(findings.replica.inspection.findings).toContainEqual({
    kind: 'good',
    text: expect.stringMatching(/blobStore/),
  });

  for (const method of ['put', 'get'] as const)
    store[method] = () => Promise.reject<never>(new Error('the key has expired'));

  expect((await post(server, 'more')).status).toBe(503);
  expect((await download(server, id)).status).toBe(503);
  const args = [join(root, 'scripts/cli.js'), 'doctor', '--url', server.url];
  const doctor = startChild(process.execPath, args, {
    cwd: await newFolder(),
    env: { ...process.env, ADMIN_SECRET: adminSecret },
  });
  expect(await once(doctor.process, 'close')).toEqual([1, null]);
  expect(doctor.lastWords).toContain('blobStore cannot be used (the key has expired)');
});

it('blobRedirect needs signedUrl, and sends clients there', async () => {
  const { store } = await openVolume();
  await expect(open(store, { blobRedirect: true })).rejects.toThrow(/^blobStore: .*signedUrl/);
  const signedUrl = async (key: string, _: unknown, seconds: number) => `/signed/${key}?seconds=${seconds}`;
  const server = await open({ ...store, signedUrl }, { blobRedirect: true });

  const { headers } = await download(server, await idIn(post(server, 'text')));

  expect(headers.get('location')).toMatch(/^\/signed\/\w\w\/\w{64}\?seconds=600$/);
});

it.each(blobStoreMethods)('an object without %s gets an error that names it', async (method) => {
  const { store } = await openVolume();

  await expect(open({ ...store, [method]: undefined })).rejects.toThrow(`blobStore: the object lacks ${method}():`);
});

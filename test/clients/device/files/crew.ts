/** The site of collections.ts, its members' devices, and what their tests share. */
import { createHash } from 'node:crypto';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Client, ClientOptions } from '../../../../clients/client/api/types.ts';
import { deviceFileLimits } from '../../../../common/limits/devices.ts';
import { there } from '../../../servers/there.ts';
import type { TestServer } from '../../../servers/tideline.ts';
import { root } from '../../../tidy/source-files.ts';
import { asAdmin, closedSite, upsert } from '../../adapters/members.ts';
import { admit, Device, newMember, type Replicas, replicated } from '../site.ts';

export const crewSite = { ...closedSite, COLLECTIONS: join(root, 'test/clients/device/files/collections.ts') };

export const app: Partial<ClientOptions> = {
  sync: [{ collection: 'jobs' }, { collection: 'photos' }, { collection: 'memberships' }],
  // The tests act while an upload and its mutation are under way.
  waitFor: 'device',
  optimistic: { snap: (photo: object, { upsert }) => upsert('photos', photo) },
};
export const withFiles: Partial<ClientOptions> = {
  ...app,
  sync: [{ collection: 'jobs' }, { collection: 'photos', files: true }],
};

export const addPhoto = `mutation ($job: ID!, $image: ID!) {
  upsertPhoto(photo: { job: $job, image: $image }) { photo { _id image { id filename } } }
}`;
export const setJob = 'mutation ($job: ID!, $set: JobInput!) { updateJob(id: $job, set: $set) { __typename } }';
export const photosOf = `query ($job: ID!) {
  job(id: $job) { photos { nodes { image { id filename contentType size sha256 metadata } } } }
}`;

let crews = 0;

/** A board with two jobs, and a device for each of two members. */
export async function newCrew(site: Replicas) {
  const server = there(site.replicas[0], 'replica');
  const board = `crew${++crews}`;
  const [job, otherJob] = [`${board}-job`, `${board}-other`];
  await upsert(server, 'boards', { _id: board });
  for (const _id of [job, otherJob]) await upsert(server, 'jobs', { _id, board, title: 'new' });
  const join = async (name: string) => {
    const member = await newMember(name);
    await admit(server, board, member);
    const device = await Device.open(member, ...site.replicas);
    onTestFinished(() => device[Symbol.asyncDispose]());
    return { member, device };
  };
  const [ann, bob] = [await join('ann'), await join('bob')];
  await replicated(site);
  return { board, job, otherJob, ann: ann.device, bob: bob.device, members: { ann: ann.member, bob: bob.member } };
}

let photos = 0;

/** Bytes that begin as a JPEG does, and that no other call gives. */
export function photoOf(size: number): Blob {
  const bytes = createHash('shake256', { outputLength: size }).update(`photo ${++photos}`).digest();
  bytes.set([0xff, 0xd8, 0xff, 0xe0].slice(0, size));
  return new Blob([bytes], { type: 'image/jpeg' });
}

export const hashOf = async (blob: Blob) =>
  createHash('sha256')
    .update(new Uint8Array(await blob.arrayBuffer()))
    .digest('hex');

/** Adds a photo, and queues its row. */
export async function snap(client: Client, job: string, blob: Blob): Promise<string> {
  const { id } = await client.files.add(blob, { filename: 'valve.jpg' });
  const { errors } = await client.execute(addPhoto, { job, image: id });
  if (errors) throw new Error(JSON.stringify(errors));
  return id;
}

export const imagesIn = (data: unknown): readonly Record<string, unknown>[] =>
  Object(data).job.photos.nodes.map(({ image }: { image: unknown }) => image);

export const imagesAt = async (server: TestServer, job: string) => imagesIn(await asAdmin(server, photosOf, { job }));

export const jobAt = async (server: TestServer, job: string) =>
  Object(await asAdmin(server, 'query ($job: ID!) { job(id: $job) { title status code cover { id } } }', { job })).job;

/** The bytes of all files in a storage. */
export async function storedBytes({ storage }: Device): Promise<number> {
  const values = [...(await storage.read('')).values()];
  return values.reduce((sum: number, value) => sum + (value instanceof Uint8Array ? value.length : 0), 0);
}

/** A `fetch` that counts the bytes of uploads, and can hold back all that follows a file's first chunk. */
export class Uplink {
  sent = 0;
  isSlow = false;

  readonly fetch = async (url: string, init: RequestInit): Promise<Response> => {
    if (init.method !== 'PATCH') return await fetch(url, init);
    if (this.isSlow && Number(new Headers(init.headers).get('upload-offset')) >= deviceFileLimits.chunkBytes)
      throw new TypeError('fetch failed');
    this.sent += Object(init.body).length;
    return await fetch(url, init);
  };
}

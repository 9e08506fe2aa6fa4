/** A member of a team who uploads files at linked sites, puts them into orders, and downloads them. */

import { readdir, stat } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect } from 'vitest';
import { owedCollection } from '../../../replica/hub-records/owed-attachments.ts';
import { attachmentsCollection } from '../../../replica/values/collections.ts';
import { AttachmentToken, type ValueObject } from '../../../replica/values/value.ts';
import { attachmentOf, UploadedFile } from '../../../uploads/records/uploaded-file.ts';
import { type HubSite, openHub, type SiteOptions } from '../../servers/sites.ts';
import type { EmbeddedServer, TestServer } from '../../servers/tideline.ts';
import { sha256 } from '../../uploads/blobs/contract.ts';
import { person } from '../../uploads/people.ts';
import { adminSecret, bearer, jwtSecret } from '../identity/tokens.ts';

export const admin = bearer(adminSecret);

const COLLECTIONS = fileURLToPath(new URL('./file-collections.ts', import.meta.url));
export const settings = { COLLECTIONS, JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };

/** Ada is the member of the only team. */
export async function withTeam<Hub extends TestServer>(hub: Hub): Promise<Hub> {
  const team = 'mutation { upsertTeam(team: { _id: "t", member: "ada" }) { team { _id } } }';
  expect((await hub.ask(team, {}, admin)).errors).toEqual([]);
  return hub;
}

export const openShops = async (options: SiteOptions = {}): Promise<HubSite> =>
  withTeam(await openHub({ ...options, environment: { ...settings, ...options.environment } }));

export const upload = async (at: TestServer, content: string): Promise<string> =>
  (await person(at, 'ada')).uploaded(content);

/** @param id begins with the store: `7a` */
export async function put(at: TestServer, id: string, file: string | null, subject = 'ada') {
  const mutation = 'mutation ($order: OrderInput!) { upsertOrder(order: $order) { order { _id } } }';
  const { errors } = await (await person(at, subject)).ask(mutation, {
    order: { _id: id, store: id[0], team: 't', file },
  });
  return errors.map(({ extensions }) => extensions.code);
}

/** @returns the id of the attachment */
export async function order(at: TestServer, id: string, content: string): Promise<string> {
  const file = await upload(at, content);
  expect(await put(at, id, file)).toEqual([]);
  return file;
}

interface File {
  readonly state: string;
  readonly url: string;
  readonly base64: string | null;
}

/** Undefined until the order is there. */
export async function fileOf(at: TestServer, id: string, subject = 'ada'): Promise<File | null | undefined> {
  const query = 'query ($id: ID!) { order(id: $id) { file { state url base64 } } }';
  const { data, errors } = await (await person(at, subject)).ask(query, { id });
  expect(errors).toEqual([]);
  const shown: { readonly order: { readonly file: File | null } | null } = JSON.parse(JSON.stringify(data));
  return shown.order?.file;
}

export const stateOf = async (at: TestServer, id: string) => (await fileOf(at, id))?.state;

export const stateAt = (at: TestServer, id: string): ReturnType<typeof expect.poll> =>
  expect.poll(() => stateOf(at, id));

/** By the signed URL, without a token. @returns the content, or the code of the error */
export async function download(at: TestServer, id: string, headers: Record<string, string> = {}): Promise<string> {
  const response = await fetch(new URL((await fileOf(at, id))?.url ?? '/no-such-order', at.url), { headers });
  const text = await response.text();
  return response.ok ? text : JSON.parse(text).errors[0].extensions.code;
}

export const evict = async (at: EmbeddedServer, id: string) =>
  (await at.ask('mutation ($id: ID!) { evictAttachment(id: $id) { id } }', { id }, admin)).errors[0]?.extensions.code;

export function countAt({ tideline }: EmbeddedServer, collection = owedCollection): number {
  using view = tideline.replica.read();
  return view.count(collection);
}

/** The sizes of the unfinished files on a replica's disk, the largest first. */
export async function partialsAt({ dataFolder }: TestServer): Promise<readonly number[]> {
  const folder = join(dataFolder, 'blobs', 'partial');
  const sizes = await Promise.all((await readdir(folder)).map(async (name) => (await stat(join(folder, name))).size));
  return sizes.sort((a, b) => b - a);
}

/** No two of its parts are equal, so a wrong offset shows. */
export const largeText = (bytes: number): string =>
  Array.from({ length: bytes / 1_024 }, (_, at) => `${at}`.padEnd(1_024, '.')).join('');

/** Writes past the rules, as a spoke can that runs another program. */
export async function forge({ tideline: { replica } }: EmbeddedServer, documents: Record<string, ValueObject>) {
  const transaction = replica.begin();
  for (const [id, fields] of Object.entries(documents)) {
    const collection = id.startsWith('attachment_') ? attachmentsCollection : 'orders';
    transaction.request((writer) => writer.upsert(collection, id, fields, 'MERGE', () => false));
  }
  await replica.commit(transaction);
  transaction.close();
}

export const orderWith = (file: string, store = '7') => ({ store, team: 't', file: new AttachmentToken(file) });
export const recordFor = (content: string, filename: string) =>
  attachmentOf(new UploadedFile(sha256(Buffer.from(content)), content.length, filename, 'text/plain'), {});

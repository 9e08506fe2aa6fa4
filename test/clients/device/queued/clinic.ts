/** Ann, Bob and Nia are members of the ward `w`. Ann's device has synced everything, and is offline. */
import { expect } from 'vitest';
import type { Client } from '../../../../clients/client/api/types.ts';
import { createTestSite } from '../../../../testing/testing.ts';
import collections from './collections.ts';

const names = ['wards', 'posts', 'charts', 'notes', 'jobs', 'steps'] as const;
export const sync = names.map((collection) => ({ collection }));

export const mutation = (...fields: string[]) =>
  `mutation { ${fields.map((field, index) => `f${index}: ${field} { __typename }`).join(' ')} }`;

export const contents = mutation(
  'upsertWards(documents: [{ _id: "w" }, { _id: "far" }])',
  ...['ann', 'bob', 'nia'].map((user) => `upsertPost(post: { _id: "w-${user}", ward: "w", user: "${user}" })`),
  ...['c', 'd'].map((id) => `upsertChart(chart: { _id: "${id}", ward: "w", title: "first", diagnosis: "flu" })`),
  'upsertNote(note: { _id: "n", chart: "c", text: "rest" })',
  'upsertJob(job: { _id: "j", title: "first" })',
  'upsertStep(step: { _id: "s", job: "j", text: "first" })',
);

export const promoteNia = 'upsertPost(post: { _id: "w-nia", ward: "w", user: "nia", role: "doctor" })';
export const dismissNia = 'removePost(id: "w-nia")';

export const refusalsOf = ({ status }: Pick<Client, 'status'>) => status.get().refused.map(({ error }) => error.code);

interface Writer {
  execute(document: string): Promise<{ readonly errors?: unknown; readonly extensions?: unknown }>;
}

/** @returns the transaction that the result names */
export async function write(writer: Writer, ...fields: string[]): Promise<string | undefined> {
  const { errors, extensions = {} } = await writer.execute(mutation(...fields));
  expect(errors).toBeUndefined();
  return /"transaction":"(.+?)"/.exec(JSON.stringify(extensions))?.[1];
}

export async function openClinic({ hasHistory = true } = {}) {
  const site = await createTestSite({ collections, ...(hasHistory && { history: { days: 30 } }) });
  expect((await site.admin.execute(contents)).errors).toBeUndefined();
  const ann = site.user('ann');
  const device = await ann.device({ sync, optimistic: { promote: () => undefined } });
  await device.goOffline();
  const basedOn = device.client.basedOn();

  /** Sends a request as Ann. @returns the code of its refusal */
  async function post(path: string, body: object): Promise<string | undefined> {
    const headers = { 'content-type': 'application/json' };
    const response = await ann.fetch(path, { method: 'POST', headers, body: JSON.stringify(body) });
    return JSON.parse(await response.text()).errors?.[0].extensions.code;
  }

  return {
    site,
    device,
    basedOn,
    post,
    bob: site.user('bob'),
    /** Makes a mutation as release 0.2.0 queues it. @returns a function that sends it */
    queueAsReleased(field: string, more: object = {}) {
      const causality = { basedOn, collections: names, client: 'phone', writtenAt: site.clock.now().getTime() - 1 };
      return () =>
        post('/graphql', { query: mutation(field), extensions: { causality, device: { seed: field, ...more } } });
    },
    async stored(collection: string, id: string) {
      const query = `{ document(collection: "${collection}", id: "${id}") { value } }`;
      const { data, errors } = await site.admin.execute<{ document: { value: object } | null }>(query);
      expect(errors).toBeUndefined();
      return data?.document?.value;
    },
    /** @returns the codes of the listed refusals */
    async reconnect() {
      await device.goOnline();
      return refusalsOf(device.client);
    },
    [Symbol.asyncDispose]: () => site.close(),
  };
}

/** A chat with a long past, and a device that keeps its latest messages. */
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import type { Client, Result } from '../../../clients/client/api/types.ts';
import { BulkReader } from '../../../clients/connection/bulk-reader.ts';
import { bulkType } from '../../../common/bulk-format.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { asAdmin, closedSite, upsert } from '../adapters/members.ts';
import { Device, newMember } from './site.ts';

export const chatSite = { ...closedSite, COLLECTIONS: join(root, 'test/clients/device/chat-collections.ts') };

export const chatQuery = `query ($job: ID!, $first: Int = 30, $after: String) {
  messages(where: { jobId: { eq: $job } }, orderBy: { sentAt: DESC }, first: $first, after: $after) {
    edges { cursor node { id sentAt text } } pageInfo { hasNextPage endCursor } } }`;

export const send = 'mutation ($message: MessageInput!) { upsertMessage(message: $message) { __typename } }';
export const remove = 'mutation ($id: ID!) { removeMessage(id: $id) { ids } }';

/** The numbers from `newest` down. */
export const latest = (newest: number, length: number) => Array.from({ length }, (_, place) => newest - place);

export const timesIn = (data: unknown): number[] | undefined =>
  Object(data).messages?.edges.map(({ node }: { node: { sentAt: number } }) => node.sentAt);

/** Its messages are sent at the times from 1 to `length`. */
export async function openChat(length: number, ...servers: readonly [TestServer, ...TestServer[]]) {
  const [[server], ann] = [servers, await newMember('ann')];
  const job = `job-${ann.name}`;
  const message = (sentAt: number) => ({ _id: `${job}-${sentAt}`, job, sentAt, text: `<${sentAt}> ${'~'.repeat(80)}` });
  await upsert(server, 'jobs', { _id: job });
  await upsert(server, 'crews', { _id: job, job, user: ann.name });
  const many = 'mutation ($all: [MessageInput!]!) { upsertMessages(documents: $all) { __typename } }';
  await asAdmin(server, many, { all: latest(length, length).map(message) });
  const device = await Device.open(ann, ...servers);
  onTestFinished(() => device[Symbol.asyncDispose]());
  const window = { collection: 'messages', where: { jobId: { eq: job } }, orderBy: { sentAt: 'DESC' }, first: 30 };
  /** The times of the messages whose texts have come. */
  const received: number[] = [];
  const hear = (text: unknown) => {
    for (const [, time] of String(text).matchAll(/<(\d+)>/g)) received.push(Number(time));
  };
  const listeningFetch = async (url: string, init: RequestInit) => {
    const response = await fetch(url, init);
    if (response.headers.get('content-type') !== bulkType) return response;
    const bytes = new Uint8Array(await response.arrayBuffer());
    const chunks = [bytes];
    const frames = new BulkReader(async () => chunks.pop());
    await frames.begin();
    for (let json = await frames.next(); json !== undefined; json = await frames.next()) hear(json);
    return new Response(bytes, response);
  };
  const { webSocketImpl } = device.options;
  class Listening extends Object(webSocketImpl) {
    constructor(url: string, protocol: string) {
      super(url, protocol);
      this.on('message', hear);
    }
  }
  const options = {
    sync: [{ collection: 'jobs' }, window],
    optimistic: {},
    webSocketImpl: Listening,
    fetch: listeningFetch,
  };
  return { ann, job, message, device, window, options, received };
}

/** The latest result of a watch. */
export function watched(client: Client, text: string, variables: Record<string, unknown>): { result?: Result } {
  const latest: { result?: Result } = {};
  onTestFinished(client.watch(text, variables, (result) => Object.assign(latest, { result })));
  return latest;
}

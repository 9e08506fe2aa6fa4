/** Servers with sinks, and receivers of webhooks, on loopback. All end with the test. */
import { once } from 'node:events';
import { createServer, type IncomingHttpHeaders, type Server, type ServerResponse } from 'node:http';
import { expect, onTestFinished } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  collection,
  defineCollections,
  int64,
  type SinkEvent,
  string,
  webhook,
} from '../../../definitions/language.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { createListener } from '../../../server/http/listener.ts';
import { openSystem, type System } from '../../../server/system.ts';
import { openTideline } from '../../../server/tideline.ts';
import { temporaryFolder } from '../../replica/replicas.ts';
import { clientOf, type Environment } from '../../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, spokeSecret, tokenOf } from '../identity/tokens.ts';

export const sources = {
  notes: collection('Note', { text: string(), views: int64() }),
  copies: collection('Copy', { text: string() }),
};

export const identity = { ADMIN_SECRET: adminSecret, JWT_SECRET: jwtSecret };
export const admin = bearer(adminSecret);
export const user = async (sub: string, ...roles: readonly string[]) => bearer(await tokenOf({ sub, roles }));

export async function openSite(collections: object, variables: Environment = {}, system: Partial<System> = {}) {
  const folder = await temporaryFolder();
  onTestFinished(async () => await folder[Symbol.asyncDispose]());
  const ofHub = variables.HUB_URL === undefined && { SPOKE_SECRET: spokeSecret };
  const environment = { DATA_DIR: folder.path, ...identity, ...ofHub, ...variables };
  const configuration = readConfiguration(environment, 'test', '/');
  const machine = { ...openSystem('silent'), environment, ...system };
  const tideline = await openTideline(configuration, checkDefinitions(collections), machine);
  const listener = createListener(tideline, undefined);
  let closing: Promise<void> | undefined;
  const close = () => {
    closing ??= listener.close(tideline.close);
    return closing;
  };
  onTestFinished(close);
  const url = await listener.listen('127.0.0.1', 0);
  await tideline.ready;
  return { ...operatorAt(url), replica: tideline.replica, close, dataFolder: environment.DATA_DIR };
}

export function operatorAt(url: string) {
  const { ask } = clientOf(url);
  const run = async (query: string, headers: Environment = admin) => {
    const { data, errors } = await ask(query, {}, headers);
    expect(errors).toEqual([]);
    return data;
  };
  const steer = async (path: string, method = 'POST') =>
    JSON.parse(await (await fetch(`${url}/sinks${path}`, { method, headers: admin })).text());
  return {
    url,
    run,
    steer,
    /** Writes a note for each text, which is also its id, in a transaction each. */
    async write(...texts: readonly string[]) {
      for (const text of texts)
        await run(`mutation { upsertNote(note: { _id: "${text}", text: "${text}" }) { __typename } }`);
    },
    /** Of the first sink. */
    status: async () => (await steer('', 'GET')).sinks[0],
    metrics: async () => (await fetch(`${url}/metrics`, { headers: admin })).text(),
  };
}

export type Operator = ReturnType<typeof operatorAt>;
export type Site = Awaited<ReturnType<typeof openSite>>;

export const idsIn = (events: readonly { readonly changes: readonly { readonly id: string }[] }[]): string[] =>
  events.flatMap(({ changes }) => changes.map(({ id }) => id));

export const secret = `whsec_${Buffer.alloc(32, 1).toString('base64')}`;
export const endpoint = { urlFrom: 'HOOK_URL', secretFrom: 'HOOK_SECRET' };

export const hooked = (options: Readonly<Record<string, number>> = {}) =>
  defineCollections(sources, { sinks: { crm: webhook({ collections: ['notes'], ...endpoint, ...options }) } });

export interface Received {
  readonly path: string | undefined;
  readonly headers: IncomingHttpHeaders;
  readonly body: string;
  readonly events: readonly SinkEvent[];
}

export type Answerer = (response: ServerResponse, request: Received, count: number) => unknown;

async function listenOnLoopback(server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(() => void server.close().closeAllConnections());
  const address = server.address();
  return `http://127.0.0.1:${typeof address === 'object' && address?.port}`;
}

/** @param answer by default, with 204 @param listen returns the URL */
export async function openReceiver(answer?: Answerer, listen = listenOnLoopback) {
  const requests: Received[] = [];
  const server = createServer(async (request, response) => {
    const body = Buffer.concat(await request.toArray()).toString();
    const json = JSON.parse(body);
    const received = { path: request.url, headers: request.headers, body, events: json.events ?? [json] };
    requests.push(received);
    if (answer === undefined) response.writeHead(204).end();
    else answer(response, received, requests.length);
  });
  const url = await listen(server);
  return {
    url,
    requests,
    variables: { HOOK_URL: `${url}/hook`, HOOK_SECRET: secret },
    /** The ids of the documents in each request. */
    ids: () => requests.map(({ events }) => idsIn(events).join()),
  };
}

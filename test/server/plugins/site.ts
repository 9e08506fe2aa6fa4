/** An embedded server with plugins, and a way to ask over each transport. */
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { createServer } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createClient, type SubscribePayload } from 'graphql-ws';
import { WebSocket } from 'ws';
import { asError } from '../../../common/as-error.ts';
import { createTideline, type TidelineOptions } from '../../../server/embedded.ts';
import { eventReader } from '../../servers/event-reader.ts';
import { clientOf } from '../../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../identity/tokens.ts';
import { collectionsWith, type SitePlugin, seed } from './collections.ts';

export const headersOf = async (sub: string) => bearer(sub === 'admin' ? adminSecret : await tokenOf({ sub }));

export type Site = Awaited<ReturnType<typeof openSite>>;

export async function openSite(plugins: readonly (SitePlugin | false)[], options: TidelineOptions = {}) {
  const dataDir = await mkdtemp(join(tmpdir(), 'tideline-plugins-'));
  const remove = () => rm(dataDir, { recursive: true, force: true });
  /** The messages of the errors in the log. */
  const logged: string[] = [];
  const note = (fields: object) => void ('err' in fields && logged.push(asError(fields.err).message));
  const settings = { dataDir, jwtSecret, adminSecret, clientCostPerMinute: 1e12, ...options };
  const logger = { info() {}, warn: note, error: note };
  const tideline = await createTideline({ collections: collectionsWith(plugins), logger, ...settings }).catch(
    (error: unknown) => remove().then(() => Promise.reject(error)),
  );
  await tideline.ready;
  const server = createServer(tideline.handler).on('upgrade', tideline.upgrade).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const client = clientOf(`http://127.0.0.1:${Object(server.address()).port}`);
  const seeded = await client.ask(seed, {}, await headersOf('admin'));
  if (seeded.errors.length > 0) throw new Error(JSON.stringify([seeded.errors, logged]));
  return {
    ...client,
    logged,
    fetch: tideline.fetch,
    user: (sub: string, headers: Record<string, string> = {}) => userOf(client, sub, headers),
    async metric(name: string): Promise<number> {
      const text = await (await fetch(`${client.url}/metrics`, { headers: await headersOf('admin') })).text();
      const lines = text.split('\n').filter((line) => line.startsWith(name));
      return lines.reduce((sum, line) => sum + Number(line.split(' ').at(-1)), 0);
    },
    async [Symbol.asyncDispose]() {
      await tideline.close();
      server.closeAllConnections();
      server.close();
      await remove();
    },
  };
}

export type User = Awaited<ReturnType<typeof userOf>>;

export async function userOf({ url, socketUrl }: { url: string; socketUrl: string }, sub: string, more = {}) {
  const token = await headersOf(sub);
  const headers = { ...token, ...more };
  class WithHeaders extends WebSocket {
    constructor(address: string, protocol: string) {
      super(address, protocol, { headers: more });
    }
  }
  const socket = createClient({
    url: socketUrl,
    webSocketImpl: WithHeaders,
    connectionParams: token,
    retryAttempts: 0,
  });
  const post = (body: unknown, at = '/graphql', own = {}) =>
    fetch(url + at, {
      method: 'POST',
      headers: { 'content-type': 'application/json', ...headers, ...own },
      body: JSON.stringify(body),
    });
  return {
    headers,
    post,
    ask: async (body: unknown, at?: string) => JSON.parse(await (await post(body, at)).text()),
    /** `messages` gets each result, and then the errors or 'complete'. */
    overSocket(payload: SubscribePayload) {
      const messages: unknown[] = [];
      const note = (message: unknown) => void messages.push(message);
      const stop = socket.subscribe(payload, { next: note, error: note, complete: () => note('complete') });
      return { messages, stop };
    },
    async stream(query: string) {
      const response = await post({ query }, '/graphql', { accept: 'text/event-stream' });
      const reader = eventReader(response.body);
      return {
        ...reader,
        response,
        event: async () => JSON.parse((await reader.next('data: {')).split('data: ')[1] ?? ''),
      };
    },
    [Symbol.asyncDispose]: async () => socket.dispose(),
  };
}

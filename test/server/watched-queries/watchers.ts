/** Users who watch queries with a stock graphql-ws client. */
import { fileURLToPath } from 'node:url';
import { createClient, type SubscribePayload } from 'graphql-ws';
import { expect } from 'vitest';
import { WebSocket } from 'ws';
import { type Patch, patched } from '../../../common/json-patch.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../identity/tokens.ts';

export const settings = {
  COLLECTIONS: fileURLToPath(new URL('collections.ts', import.meta.url)),
  JWT_SECRET: jwtSecret,
  ADMIN_SECRET: adminSecret,
};

/** Without fields, it removes the document. */
export type Write = readonly [collection: string, id: string, fields?: object | undefined];

export function mutationOf(writes: readonly Write[]): string {
  const literal = (value: object) => JSON.stringify(value).replace(/"(\w+)":/g, '$1:');
  const fields = writes.map(([name, _id, given]) =>
    given
      ? `upsert(collection: "${name}", document: ${literal({ _id, ...given })})`
      : `remove(collection: "${name}", id: "${_id}")`,
  );
  return `mutation { ${fields.map((field, n) => `w${n}: ${field} { __typename }`).join(' ')} }`;
}

/** In one transaction, as the admin. @returns its token */
export async function write(server: TestServer, ...writes: readonly Write[]): Promise<string | undefined> {
  const { errors, token } = await server.ask(mutationOf(writes), {}, bearer(adminSecret));
  expect(errors).toEqual([]);
  return token;
}

export const garden: Write = ['projects', 'p', { name: 'Garden', members: { ann: true } }];
export const task = (id: string, fields: object): Write => ['tasks', id, { project: 'p', ...fields }];

export const soon = <Value>(read: () => Value, message = ''): ReturnType<typeof expect.poll<Value>> =>
  expect.poll(read, { interval: 2, message });

export async function connect({ socketUrl }: TestServer, sub: string) {
  const connectionParams = bearer(sub === 'admin' ? adminSecret : await tokenOf({ sub }));
  const client = createClient({ url: socketUrl, webSocketImpl: WebSocket, connectionParams, retryAttempts: 0 });
  return {
    async ask(query: string, token?: string): Promise<object> {
      const { value } = await client.iterate({ query, extensions: { causality: { token } } }).next();
      return { data: value.data, errors: value.errors };
    },

    async caughtUp(token: string | undefined): Promise<void> {
      const extensions = { live: true, afterLive: true, causality: { token } };
      for await (const _ of client.iterate({ query: '{ __typename }', extensions })) return;
    },

    /** Resolves with the first message. `results` has the whole result after each message. */
    async watch(query: string, more: Partial<SubscribePayload> & { documentId?: string } = {}) {
      const [messages, results, ends]: [object[], object[], unknown[]] = [[], [], []];
      const stop = client.subscribe<unknown, { patch?: Patch }>(
        { query, ...more, extensions: { live: true, causality: false, ...more.extensions } },
        {
          next(message) {
            const { extensions, ...result } = message;
            messages.push(message);
            results.push(extensions?.patch ? patched(results.at(-1) ?? {}, extensions.patch) : result);
          },
          error: (error) => ends.push(error),
          complete: () => ends.push('complete'),
        },
      );
      await soon(() => messages.length + ends.length).toBeGreaterThan(0);
      expect(messages, JSON.stringify(ends)).not.toEqual([]);
      const shows = (result: object) => soon(() => results.at(-1), query).toEqual(result);
      return { query, messages, results, ends, stop, shows };
    },
    [Symbol.asyncDispose]: async () => client.dispose(),
  };
}

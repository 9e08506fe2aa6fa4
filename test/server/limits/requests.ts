/** The ways into a server. Each sends one request, and returns the text of the answer. */
import { once } from 'node:events';
import { WebSocket } from 'ws';
import type { TestServer } from '../../servers/tideline.ts';

export type Send = (server: TestServer) => Promise<string>;

export const post =
  (path: string, body: object | string): Send =>
  async ({ url }) => {
    const text = typeof body === 'string' ? body : JSON.stringify(body);
    const headers = { 'content-type': 'application/json' };
    return (await fetch(url + path, { method: 'POST', headers, body: text })).text();
  };

/** An operation with the one variable `$v`. */
export const operation = (kind: string, type: string, field: string, v: unknown) => ({
  query: `${kind} ($v: ${type}) { ${field} { __typename } }`,
  variables: { v },
});

export const graphql = (body: object | string): Send => post('/graphql', body);
export const query = (type: string, field: string, v: unknown): Send => graphql(operation('query', type, field, v));
export const mutation = (type: string, field: string, v: unknown): Send =>
  graphql(operation('mutation', type, field, v));

/** If the server closes the WebSocket, the answer is the code and the reason. */
export const overSocket =
  (payload: object, type = 'subscribe'): Send =>
  async ({ socketUrl }) => {
    const socket = new WebSocket(socketUrl, 'graphql-transport-ws');
    await once(socket, 'open');
    socket.send('{"type":"connection_init"}');
    await once(socket, 'message');
    socket.send(JSON.stringify({ id: '1', type, payload }));
    const answer = await Promise.race([once(socket, 'message'), once(socket, 'close')]);
    socket.terminate();
    return answer.join(' ');
  };

export const upload =
  ({ files = 1, filename = 'a.txt', content = 'a', metadata = {} }): Send =>
  async ({ url }) => {
    const names = Array.from({ length: files }, (_, at) => `f${at}`);
    const query = 'mutation ($f0: File!, $metadata: JSON) { uploadAttachment(file: $f0, metadata: $metadata) { id } }';
    const variables = { metadata, ...Object.fromEntries(names.map((name) => [name, null])) };
    const body = new FormData();
    body.append('operations', JSON.stringify({ query, variables }));
    body.append('map', JSON.stringify(Object.fromEntries(names.map((name) => [name, [`variables.${name}`]]))));
    for (const name of names) body.append(name, new Blob([content]), filename);
    return (
      await fetch(`${url}/graphql`, { method: 'POST', headers: { 'apollo-require-preflight': 'true' }, body })
    ).text();
  };

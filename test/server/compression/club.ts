/** A server with a club, and WebSockets of its members. */
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { join } from 'node:path';
import { type ClientOptions, WebSocket } from 'ws';
import { closedSite, upsert } from '../../clients/adapters/members.ts';
import type { TestServer } from '../../servers/tideline.ts';
import { bearer, tokenOf } from '../identity/tokens.ts';

export const clubSite = { ...closedSite, COLLECTIONS: join(import.meta.dirname, 'collections.ts') };

export const as = async (user: string) => bearer(await tokenOf({ sub: user }));

export async function foundClub(server: TestServer, ...users: readonly string[]) {
  await upsert(server, 'clubs', { _id: 'chess' });
  for (const user of users) await upsert(server, 'seats', { club: 'chess', user });
}

export async function connect({ socketUrl }: TestServer, user: string, options?: ClientOptions) {
  const socket = new WebSocket(socketUrl, 'graphql-transport-ws', options);
  let stream: Socket | undefined;
  socket.on('upgrade', (response) => {
    stream = response.socket;
  });
  const texts: string[] = [];
  socket.on('message', (data) => texts.push(String(data)));
  const closed = once(socket, 'close').then(([code]) => code);
  await once(socket, 'open');
  socket.send(JSON.stringify({ type: 'connection_init', payload: await as(user) }));
  await Promise.race([once(socket, 'message'), closed]);
  const send = (id: string, query: string, variables = {}) =>
    socket.send(JSON.stringify({ id, type: 'subscribe', payload: { query, variables } }));
  /** The next result of an operation. */
  async function next(id: string) {
    const head = `{"id":"${id}",`;
    while (!texts.some((text) => text.startsWith(head))) await once(socket, 'message');
    const [text = ''] = texts.splice(
      texts.findIndex((text) => text.startsWith(head)),
      1,
    );
    const { type, payload } = JSON.parse(text);
    if (type !== 'next') throw new Error(text);
    return payload;
  }
  return {
    socket,
    closed,
    send,
    next,
    bytesRead: () => stream?.bytesRead ?? 0,
    [Symbol.dispose]: () => socket.terminate(),
  };
}

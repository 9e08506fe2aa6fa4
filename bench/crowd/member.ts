/** A member's socket. It keeps its messages as text until they are checked, as ten thousand share one process. */
import { setTimeout as sleep } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { z } from 'zod';
import { collectionDocuments } from '../../clients/connection/collection-documents.ts';
import { collections, statuses, type Team } from './teams.ts';

export const workloads = ['boards', 'copies', 'devices', 'autoSync'] as const;
export type Workload = (typeof workloads)[number];

export const card = '{ _id title rank assignee { name } comments { totalCount } }';
export const columnVariables = '$workspace: ID!, $status: String!';
export const column =
  'issues(where: { workspaceId: { eq: $workspace }, status: { eq: $status } }, orderBy: [{ rank: ASC }], first: 50)';
const liveColumn = `subscription (${columnVariables}) { ${column} { initial token
  inserted { index node ${card} } updated { index node ${card} } removed { index _id } moved { from to } } }`;

export const boardOf = (team: Team): object[] =>
  statuses.map((status) => ({ query: liveColumn, variables: { workspace: team.name, status } }));

/** @param after where the copies begin, as after the adapters' pages */
export const copiesAfter = (after: string): object[] =>
  collections.map((collection) => ({ query: collectionDocuments.live, variables: { collection, after } }));

interface Event {
  readonly initial: boolean;
  readonly inserted: readonly Placed[];
  readonly updated: readonly Placed[];
  readonly removed: readonly { readonly _id: string }[];
}
type Placed = { readonly node: { readonly _id: string; readonly value?: { readonly _id: string } } };

const errors = z.array(
  z.object({ extensions: z.object({ retry: z.string(), retryAfterSeconds: z.number().default(1) }) }),
);
const refusal = z.object({
  id: z.string(),
  payload: z.union([errors, z.object({ errors }).transform((one) => one.errors)]),
});

/** An event of `sync` after which the same subscription brings more of its first version. */
const continues = /"hasMore":true(?!,"isLast":true)/;

export class Member {
  readonly team: Team;
  readonly user: string;
  readonly token: string;
  readonly messages: string[] = [];
  /** How often the server has told it to wait. */
  retries = 0;
  heard: (message: string) => void = () => {};
  #socket: WebSocket | undefined;

  constructor(team: Team, user: string, token: string) {
    this.team = team;
    this.user = user;
    this.token = token;
  }

  /** Resolves once all these subscriptions are live. */
  async open(url: string, payloads: readonly object[]): Promise<void> {
    for (let attempt = 0; !(await this.#attempt(url, payloads)); attempt += 1) {
      this.retries += 1;
      // As graphql-ws waits, with the cap that the guide gives it.
      await sleep(Math.min(1_000 * 2 ** attempt, 10_000) + 300 + 2_700 * Math.random());
    }
  }

  close(): void {
    this.#socket?.terminate();
  }

  /** What the events have brought, by subscription and `_id`. */
  rows(): readonly Record<string, unknown>[] {
    const all: Record<string, unknown>[] = [];
    for (const message of this.messages) {
      const { id, payload } = JSON.parse(message);
      const { initial, inserted, updated, removed }: Event = payload.data.issues ?? payload.data.documents;
      const rows = initial ? {} : (all[id] ?? {});
      for (const { _id } of removed) delete rows[_id];
      for (const { node } of [...inserted, ...updated]) rows[(node.value ?? node)._id] = node.value ?? node;
      all[id] = rows;
    }
    return all;
  }

  /** @returns false if the socket was closed */
  #attempt(url: string, payloads: readonly object[]): Promise<boolean> {
    const socket = new WebSocket(url.replace('http', 'ws'), 'graphql-transport-ws');
    this.#socket = socket;
    this.messages.length = 0;
    const waiting = new Set(Object.keys(payloads));
    const send = (message: object) => socket.send(JSON.stringify(message));
    const subscribe = (id: string) => send({ id, type: 'subscribe', payload: payloads[Number(id)] });
    return new Promise((resolve, reject) => {
      socket.on('open', () => send({ type: 'connection_init', payload: { authorization: `Bearer ${this.token}` } }));
      socket.on('error', () => undefined).on('close', () => resolve(false));
      socket.on('message', (data) => {
        const message = String(data);
        const [, id] = /^{"id":"(\d)","type":"next","payload":{"data"/.exec(message) ?? [];
        if (id !== undefined) {
          this.messages.push(message);
          if (!waiting.has(id)) this.heard(message);
          else if (!continues.test(message) && waiting.delete(id) && waiting.size === 0) resolve(true);
        } else if (message.includes('connection_ack')) waiting.forEach(subscribe);
        else if (message.includes('"ping"')) send({ type: 'pong' });
        else if (message.includes('"extensions"')) {
          const { id, payload } = refusal.parse(JSON.parse(message));
          const asked = payload[0]?.extensions;
          this.retries += 1;
          if (asked === undefined || asked.retry === 'never') reject(new Error(message));
          else setTimeout(subscribe, 1_000 * (asked.retryAfterSeconds + Math.random()), id);
        }
      });
    });
  }
}

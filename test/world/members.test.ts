/**
 * The members of a topic at a replica that loses Redis, merges the writes of another, evicts, and restarts. Each
 * subscription has a twin whose text is unique, and which so shares nothing.
 */
import { once } from 'node:events';
import { expect, it } from 'vitest';
import { WebSocket } from 'ws';
import { mutationOf, scenarioOf } from '../access/crowds/scenario.ts';
import { scaled, seed } from '../seed.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { Random } from '../simulation/random.ts';
import type { WorldServer } from './server.ts';
import { World } from './world.ts';

const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret, PUBLIC_URL: 'https://clubs.example.org' };

/** Has members under any rules. */
const emptyList = 'subscription { rows: clubs(where: { _id: { eq: "none" } }) { token nodes { _id } } }';

class Reader {
  /** By the ids of the subscriptions, over all connections. */
  readonly messages = new Map<string, unknown[]>();
  readonly #name: string;
  readonly #token: string;
  readonly #asked: readonly string[];
  readonly #afterById = new Map<string, string>();
  #socket: WebSocket | undefined;

  constructor(name: string, token: string, asked: readonly string[]) {
    this.#name = name;
    this.#token = token;
    this.#asked = asked;
  }

  async open(server: WorldServer) {
    if (this.#socket?.readyState === WebSocket.OPEN) return;
    const socket = new WebSocket(server.socketUrl, 'graphql-transport-ws');
    const send = (message: object) => socket.send(JSON.stringify(message));
    this.#socket = socket;
    socket.on('error', () => {});
    await once(socket, 'open');
    send({ type: 'connection_init', payload: bearer(this.#token) });
    await once(socket, 'message');
    socket.on('message', (data) => this.#take(JSON.parse(String(data))));
    for (const [place, subscription] of this.#asked.entries())
      for (const [id, query] of [
        [`member ${place}`, subscription],
        [`twin ${place}`, `${subscription} # ${this.#name}`],
      ] as const)
        send({ id, type: 'subscribe', payload: { query, variables: { after: this.#afterById.get(id) } } });
  }

  close() {
    this.#socket?.terminate();
  }

  #take({ id, ...message }: { id: string; payload?: { data?: { rows: { token: string } } } }) {
    this.messages.set(id, [...(this.messages.get(id) ?? []), message]);
    const token = message.payload?.data?.rows.token;
    if (token !== undefined) this.#afterById.set(id, token);
  }
}

const askAsAdmin = (server: WorldServer, query: string) => server.ask(query, {}, bearer(adminSecret));

/** @returns the number of subscriptions that have no topic of their own */
async function membersAt(server: WorldServer): Promise<number> {
  const { data } = await askAsAdmin(server, '{ replica { inspection { subscriptions { readers variants } } } }');
  const open: { readers: number; variants: number }[] = Object(data).replica.inspection.subscriptions;
  return open.reduce((sum, { readers, variants }) => sum + readers - variants, 0);
}

async function disturb(random: Random, server: WorldServer, readers: readonly Reader[]) {
  const fault = random.pick(['cut', 'cut', 'heal', 'heal', 'evict', 'restart'] as const);
  if (fault === 'cut') server.cutFromRedis();
  else if (fault === 'evict') {
    const name = random.pick(['seats', 'boats', 'trips']);
    await askAsAdmin(
      server,
      `mutation { evict(collection: "${name}", id: "${name[0]}${random.below(4)}") { __typename } }`,
    );
  } else server.healRedis();
  if (fault !== 'restart') return;
  await server.restart();
  for (const reader of readers) await reader.open(server);
}

it.each(Array.from({ length: scaled(4) }, (_, n) => seed + n))(
  'each member gets exactly the messages of a reader who is alone (seed %i)',
  { timeout: 120_000 },
  async (one) => {
    const scenario = scenarioOf(one, true);
    const asked = [...scenario.asked.map(({ subscription }) => subscription), emptyList];
    const random = new Random(one);
    await using world = await World.open({ seed: one });
    const site = await world.openSite({ collections: scenario.collections, settings, replicas: 2 });
    const server = site.at(0);
    const readers: Reader[] = [];
    for (const [place, { principal }] of scenario.readers.entries()) {
      const token = await tokenOf({ ...principal.claims, roles: principal.roles });
      readers.push(new Reader(`reader ${place}`, token, asked));
    }
    let mostMembers = 0;

    for (const [place, step] of scenario.steps.entries()) {
      if (step.kind === 'write') await askAsAdmin(site.at(place && random.below(2)), mutationOf(step.writes));
      else if (step.kind === 'close') readers[step.reader]?.close();
      else await readers[step.reader]?.open(server);
      await world.pass(200);
      if (random.chance(0.25)) await disturb(random, server, readers);
      await world.pass(random.pick([200, 3_000]));
      mostMembers = Math.max(mostMembers, await membersAt(server));
    }
    server.healRedis();
    await world.settled();

    for (const { messages } of readers)
      for (const place of asked.keys()) expect(messages.get(`member ${place}`)).toEqual(messages.get(`twin ${place}`));
    expect(mostMembers).toBeGreaterThan(0);
    expect(world.errors).toEqual([]);
    for (const reader of readers) reader.close();
  },
);

/** MAX_CUT_OFF_SECONDS at spokes, and what devices do meanwhile. */
import { beforeEach, describe, expect, it } from 'vitest';
import { collection, defineCollections, signedIn, string } from '../../../definitions/language.ts';
import { allowAnswer, allowLoggedError } from '../../servers/failure-guard.ts';
import { openWorld, pass, settled, until } from '../../world/present.ts';
import type { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../identity/tokens.ts';

beforeEach(openWorld);

const todos = collection('Todo', { title: string() }, { access: { read: signedIn, create: signedIn } });
const secrets = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
const limit = { MAX_CUT_OFF_SECONDS: '30' };
const token = await tokenOf({ sub: 'ann' });
const create = 'mutation ($title: String!) { createTodo(todo: { title: $title }) { __typename } }';
const list = '{ todos(orderBy: { title: ASC }) { nodes { title } } }';
const listOf = (...titles: readonly string[]) => ({ todos: { nodes: titles.map((title) => ({ title })) } });

/** @returns `ready`, or what the server says that it lacks */
async function stateOf(server: WorldServer): Promise<string> {
  const { status } = await fetch(`${server.url}/health/ready`);
  const { errors } = await server.ask(list, {}, bearer(token));
  expect(status).toBe(errors.length === 0 ? 200 : 503);
  return errors.length === 0 ? 'ready' : String(/cut off from (Redis|its hub)/.exec(errors[0]?.message ?? '')?.[1]);
}

async function openLinked(replicas = 1) {
  const collections = defineCollections({ todos }, { spokes: { shop: { todos: { read: true } } } });
  const hub = await World.present.openSite({ collections, settings: { ...secrets, ...limit }, replicas: 1 });
  const spoke = await hub.openSpoke('north', { kind: 'shop', settings: limit, replicas });
  await settled();
  return { hub, spoke, states: () => Promise.all(spoke.replicas.map(stateOf)) };
}

describe('a spoke', () => {
  it('that is idle and linked stays ready at all replicas', async () => {
    const { hub, spoke, states } = await openLinked(2);
    await pass(400_000);
    expect(await states()).toEqual(['ready', 'ready']);
    const lines = [...hub.replicas, ...spoke.replicas].flatMap(({ log }) => log);
    expect(JSON.stringify(lines)).not.toContain('MAX_CUT_OFF_SECONDS');
  });

  it.each([1, 2])('with %s replicas refuses users without its hub, until it has caught up', async (count) => {
    allowLoggedError('has been cut off from its hub');
    allowAnswer(503, '/graphql');
    const { hub, spoke, states } = await openLinked(count);
    const all = (state: string) => spoke.replicas.map(() => state);
    spoke.line.cut();
    await pass(25_000);
    expect(await states()).toEqual(all('ready'));
    await pass(10_000);
    expect(await states()).toEqual(all('its hub'));
    spoke.at(0).kill();
    await spoke.at(0).start();
    expect(await states()).toEqual(all('its hub'));

    const documents = Array.from({ length: 300 }, () => ({ title: 'written meanwhile' }));
    const upsert =
      'mutation ($documents: [JSON!]!) { upsertMany(collection: "todos", documents: $documents) { __typename } }';
    expect((await hub.at(0).ask(upsert, { documents }, bearer(adminSecret))).errors).toEqual([]);
    spoke.line.heal();
    // The link then follows the hub for some seconds before it has these documents.
    spoke.line.delay(2_000);
    const served = new Map<WorldServer, unknown>();
    for (let looks = 0; looks < 400 && served.size < spoke.replicas.length; looks += 1) {
      await pass(250);
      for (const server of spoke.replicas.filter((one) => !served.has(one))) {
        const { data, errors } = await server.ask('{ todos { totalCount } }', {}, bearer(token));
        if (errors.length === 0) served.set(server, data);
      }
    }
    expect([...served.values()]).toEqual(spoke.replicas.map(() => ({ todos: { totalCount: 300 } })));
  });

  it('refuses users only at the replica that lacks its Redis', async () => {
    allowLoggedError('cut off from its site');
    allowLoggedError('has been cut off from Redis');
    allowAnswer(503, '/graphql');
    const { spoke, states } = await openLinked(2);
    spoke.at(0).cutFromRedis();
    await pass(60_000);
    expect(await states()).toEqual(['Redis', 'ready']);
  });

  it('counts the time in which its hub lacks Redis', async () => {
    allowLoggedError('cut off from its site');
    allowLoggedError('has been cut off from Redis');
    allowLoggedError('has been cut off from its hub');
    allowAnswer(503, '/graphql');
    const { hub, states } = await openLinked();
    hub.at(0).cutFromRedis();
    await pass(60_000);
    expect([await stateOf(hub.at(0)), ...(await states())]).toEqual(['Redis', 'its hub']);
  });
});

describe('at a replica that is past the limit,', () => {
  // The plugin lets the server review each refused write.
  it('a device shows its rows, and keeps its writes', async () => {
    allowLoggedError('has been cut off from Redis');
    allowAnswer(503, '/graphql');
    const world = World.present;
    const collections = defineCollections({ todos }, { plugins: [{ onExecute() {} }] });
    const site = await world.openSite({ collections, settings: { ...secrets, ...limit }, replicas: 2 });
    const device = await world.openDevice({ name: 'phone', token, server: site.at(0) });
    const openTab = () => device.openTab({ sync: [{ collection: 'todos' }] });
    const tab = openTab();
    await tab.client.execute(create, { title: 'a' });
    await tab.client.synced();

    site.at(0).cutFromRedis();
    await pass(35_000);
    await site.at(0).ask(create, { title: 'of the admin' }, bearer(adminSecret));
    for (const title of ['b', 'c']) await tab.client.execute(create, { title });
    await pass(120_000);
    expect(tab.client.status.get().error?.message).toContain('cut off from Redis');
    tab.kill();
    const { client } = openTab();
    await pass(120_000);
    expect((await client.execute(list)).data).toEqual(listOf('a', 'b', 'c'));
    expect(client.status.get()).toMatchObject({ waiting: 2, refused: [] });

    site.at(0).healRedis();
    await until(() => client.status.get().waiting === 0, 60_000);
    await world.within(60_000, client.synced());
    await settled();
    const all = listOf('a', 'b', 'c', 'of the admin');
    expect((await site.at(1).ask(list, {}, bearer(token))).data).toEqual(all);
    expect((await client.execute(list)).data).toEqual(all);
    expect(client.status.get()).toMatchObject({ refused: [], error: undefined });
  });
});

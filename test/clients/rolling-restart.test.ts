/** The clients of the guide go on at another replica when theirs drains, and closes their sockets with 1012. */

import { createServer } from 'node:http';
import { createClient } from 'graphql-ws';
import { afterAll, beforeAll, expect, it, onTestFinished } from 'vitest';
import * as apollo from '../../examples/apollo.ts';
import { type CountryList, listQuery } from '../../examples/countries.ts';
import * as urql from '../../examples/urql.ts';
import { clientOf, type Environment } from '../servers/tideline.ts';
import type { World } from '../world/world.ts';
import { adapters } from './adapters/apps.ts';
import { addMember, closedSite, notesOf, upsert } from './adapters/members.ts';
import { closeWorld, openWorld } from './adapters/world.ts';

let world: World;
beforeAll(async () => {
  world = await openWorld();
});
afterAll(closeWorld);

/** Two replicas behind a load balancer, which sends all clients to the first until that drains. */
async function openSite(settings: Environment) {
  const site = await world.openSite({ settings: { ...settings, SHUTDOWN_DELAY_SECONDS: '1' }, replicas: 2 });
  const leaving = site.at(0);
  const staying = site.at(1);
  let target = leaving;
  const balancer = createServer((request, response) => {
    // Node would write the real time.
    response.sendDate = false;
    target.tideline.handler(request, response);
  });
  balancer.on('upgrade', (request, socket, head) => target.tideline.upgrade(request, socket, head));
  async function drain(): Promise<void> {
    target = staying;
    await leaving.stop();
  }
  return { front: clientOf(world.listen(balancer).url), leaving, staying, drain };
}

it('Apollo Client and urql resume their lists without the whole result', async () => {
  const { front, staying, drain } = await openSite({});
  const [closes, wholes]: [unknown[], unknown[]] = [[], []];
  const socket = () => {
    const client = createClient({
      url: front.socketUrl,
      retryWait: async () => {},
      on: {
        closed: (event) => closes.push(Reflect.get(Object(event), 'code')),
        message: (message) => JSON.stringify(message).includes('"initial":true') && wholes.push(message),
      },
    });
    onTestFinished(() => client.dispose());
    return client;
  };
  const withApollo = apollo.createApolloClient(`${front.url}/graphql`, socket());
  const withUrql = urql.createUrqlClient(`${front.url}/graphql`, socket());
  for (const kept of [apollo.keepList(withApollo), urql.keepList(withUrql)]) onTestFinished(() => kept.unsubscribe());
  const lists = () => [
    withApollo.readQuery<CountryList>({ query: apollo.list }),
    withUrql.readQuery(urql.list, {}, { requestPolicy: 'cache-only' })?.data,
  ];
  const bothShow = async (id: string) => {
    await staying.run(`mutation {
      upsert(collection: "countries", document: { _id: "${id}", cca3: "${id}" }) { __typename }
      updateCountry(id: "${id}", increment: { visits: 1 }) { __typename }
    }`);
    const wanted = await staying.run(listQuery);
    await world.settled();
    expect(lists()).toEqual([wanted, wanted]);
  };
  await bothShow('ISL');

  await drain();

  await bothShow('NOR');
  expect(closes).toEqual([1012, 1012]);
  expect(wholes).toHaveLength(2);
});

it('TanStack DB and RxDB go on reading and writing for a member, and report no error', async () => {
  const { front, leaving, staying, drain } = await openSite(closedSite);
  const ann = await addMember(leaving, 'ann');
  const note = (_id: string) => ({ _id, project: ann.name });
  const ids = (notes: readonly { readonly _id: string }[]) => notes.map(({ _id }) => _id);
  await upsert(leaving, 'notes', note('before'));
  const apps = await Promise.all(adapters.map(([, open]) => open(front, { token: ann.token })));
  for (const app of apps) onTestFinished(async () => await app[Symbol.asyncDispose]());
  const shown = () => Promise.all(apps.map(async (app) => ids(await app.shown())));
  await world.settled();
  expect(await shown()).toEqual([['before'], ['before']]);

  await Promise.all([drain(), ...apps.map((app, index) => app.insert(note(`during ${index}`)))]);
  await Promise.all(apps.map((app, index) => app.insert(note(`later ${index}`))));
  await upsert(staying, 'notes', note('of another'));

  const all = ['before', 'during 0', 'during 1', 'later 0', 'later 1', 'of another'];
  await world.settled();
  expect(await shown()).toEqual([all, all]);
  expect(ids(await notesOf(staying, ann))).toEqual(all);
  expect(apps.flatMap((app) => app.reports())).toEqual([]);
});

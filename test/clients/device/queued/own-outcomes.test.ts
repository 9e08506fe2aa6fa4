/** A shared resolver may decide otherwise at the server than on the device, and say so itself. */
import { beforeEach, expect, it } from 'vitest';
import { collection, defineCollections, type Resolvers, string } from '../../../../definitions/language.ts';
import { openWorld, pass } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

beforeEach(openWorld);

const model = {
  seats: collection('Seat', { guest: string() }),
  tickets: collection('Ticket', { guest: string() }),
  waits: collection('Wait', { guest: string() }),
};

const resolvers = {
  Mutation: {
    book(_, __, { get, update }) {
      if (get('seats', 'a')?.guest) return 'taken';
      update('seats', 'a', { set: { guest: 'bob' } });
      return 'booked';
    },
    buy(_, __, { get, upsert }) {
      if (get('seats', 'a')?.guest !== null) return 'taken';
      upsert('tickets', { guest: 'bob' });
      return 'booked';
    },
    bookOrWait(_, __, { get, update, upsert }) {
      if (get('seats', 'a')?.guest) upsert('waits', { guest: 'bob' });
      else update('seats', 'a', { set: { guest: 'bob' } });
      return 'noted';
    },
  },
} satisfies Resolvers<typeof model>;

const collections = defineCollections(model, {
  extend(builder, { shared }) {
    for (const [name, resolve] of Object.entries(resolvers.Mutation))
      builder.mutationField(name, (t) => t.string({ resolve: shared(resolve) }));
  },
});

const annBooks = 'mutation { updateSeat(id: "a", set: { guest: "ann" }) { __typename } }';

async function open() {
  const server = (await World.present.openSite({ collections })).at(0);
  await server.ask('mutation { upsertSeat(seat: { _id: "a" }) { __typename } }');
  const device = await World.present.openDevice({ name: 'bob', server });
  const { client } = device.openTab({ resolvers });
  await client.preload('{ seats { nodes { guest } } tickets { nodes { guest } } }');
  device.line.delay(300);
  const refusals = () => client.status.get().refused.map(({ error }) => error.code);
  return { server, device, client, refusals };
}

it.each(['book', 'buy'])("a caller of %s that waits and loses a race gets the resolver's own result", async (name) => {
  const { server, client, refusals } = await open();
  await server.ask(annBooks);

  const result = await client.execute(`mutation { ${name} }`);

  expect(result).toMatchObject({ data: { [name]: 'taken' }, extensions: { source: 'server' } });
  expect(refusals()).toEqual([]);
});

it.each(['book', 'buy'])('%s is listed if its caller has got the guess of the device', async (name) => {
  const { server, device, client, refusals } = await open();
  device.goOffline();
  await server.ask(annBooks);
  const result = await client.execute(`mutation { ${name} }`);

  device.goOnline();
  await pass(5_000);

  expect(result).toMatchObject({ data: { [name]: 'booked' }, extensions: { pending: true } });
  expect(refusals()).toEqual(['PRECONDITION_FAILED']);
});

it('a creation that is skipped for a removed row is listed, although its caller waits', async () => {
  const { server, client, refusals } = await open();
  await server.ask('mutation { removeSeat(id: "a") { __typename } }');

  await client.execute('mutation { buy }');

  expect(refusals()).toEqual(['PRECONDITION_FAILED']);
});

it('a resolver that writes something else in place of the shown effect is stored, and listed', async () => {
  const { server, device, client, refusals } = await open();
  device.goOffline();
  await server.ask(annBooks);
  await client.execute('mutation { bookOrWait }');

  device.goOnline();
  await pass(5_000);

  expect(refusals()).toEqual(['SKIPPED']);
  expect((await server.ask('{ waits { nodes { guest } } }')).data).toEqual({ waits: { nodes: [{ guest: 'bob' }] } });
});

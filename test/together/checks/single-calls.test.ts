/** A server resolver runs once for each request. Only the function that it passes to `transaction` runs again. */
import { beforeEach, expect, it } from 'vitest';
import { defineCollections } from '../../../definitions/language.ts';
import type { ServerResolvers } from '../../../definitions/server-resolvers.ts';
import { openWorld, pass, settled } from '../../world/present.ts';
import { asAdmin, collections, createRoom, openHotel, race, read, refusal, write } from './hotel.ts';

let charges = 0;

beforeEach(async () => {
  charges = 0;
  await openWorld();
});

async function charge(): Promise<void> {
  charges += 1;
  await new Promise((resolve) => setTimeout(resolve, 50));
}

class Receipt {
  readonly room: unknown;

  constructor(room: unknown) {
    this.room = room;
  }
}

const like = { increment: { likes: 1 } };

const serverResolvers = {
  Room: {
    firstLike({ likes }) {
      if (likes > 1) throw refusal('NOT_FIRST');
      return likes;
    },
  },
  Desk: {
    async hold(_, { name }: { name: string }, { reader, transaction }) {
      if (reader().get('rooms', 'blue')?.holder) throw refusal('TAKEN');
      await charge();
      return transaction(({ update }) => update('rooms', 'blue', { set: { holder: name } }));
    },
  },
  Mutation: {
    desk: () => ({}),
    async payThenLike(_, __, { transaction }) {
      await charge();
      return transaction(({ update }) => update('rooms', 'blue', like));
    },
    async likeThenPay(_, __, { asAdmin }) {
      const room = asAdmin().transaction(({ update }) => update('rooms', 'blue', like));
      await charge();
      return new Receipt(room);
    },
    async payThenCount(_, __, { transaction }) {
      await charge();
      return transaction(({ update }) => update('rooms', 'blue', like)).likes;
    },
    async countThenPay(_, __, { transaction }) {
      const { likes } = transaction(({ update }) => update('rooms', 'blue', like));
      await charge();
      return likes;
    },
    async countInside(_, __, { transaction }) {
      const likes = transaction(({ update }) => update('rooms', 'blue', like).likes);
      await charge();
      return likes;
    },
    async holdOutside(_, __, { reader, transaction }) {
      if (reader().get('rooms', 'blue')?.holder) throw refusal('TAKEN');
      await charge();
      return transaction(({ update }) => update('rooms', 'blue', { set: { holder: 'Ann' } }));
    },
    async bookOutside(_, __, { reader, transaction }) {
      if ((await reader().count('stays')) > 0) throw refusal('TAKEN');
      await charge();
      return transaction(({ upsert }) => upsert('stays', { room: 'blue' }));
    },
    async payForBed(_, __, { transaction }) {
      await charge();
      return transaction(({ get, update }) => {
        if (!get('rooms', 'blue')?.beds) throw refusal('SOLD_OUT');
        return update('rooms', 'blue', { increment: { beds: -1 } });
      });
    },
    async bookOrWait(_, __, { transaction }) {
      try {
        return transaction(({ get, upsert }) => {
          if (get('rooms', 'blue')?.isLocked) throw refusal('LOCKED');
          return upsert('stays', { room: 'blue' });
        });
      } catch {
        await charge();
        return transaction(({ upsert }) => upsert('stays', { guest: 'waits' }));
      }
    },
    async likeIfOpen(_, __, { reader, transaction }) {
      if (reader().get('rooms', 'blue')?.isLocked) throw refusal('LOCKED');
      await charge();
      return transaction(({ update }) => update('rooms', 'blue', like));
    },
  },
} satisfies ServerResolvers<typeof collections>;

const definitions = defineCollections(collections, {
  typeDefs: `type Receipt { room: Room }
  extend type Room { firstLike: Int }
  type Desk { hold(name: String!): Room }
  extend type Mutation {
    desk: Desk
    payThenLike: Room, likeThenPay: Receipt, likeIfOpen: Room, holdOutside: Room, bookOutside: Stay
    payForBed: Room, bookOrWait: Stay
    payThenCount: Int, countThenPay: Int, countInside: Int
  }`,
  serverResolvers,
  extend(builder, { transaction }) {
    builder.mutationField('likeByPothos', (t) =>
      t.field({
        type: 'Room',
        async resolve(_, __, context) {
          const room = transaction(context, ({ update }) => update('rooms', 'blue', like));
          await charge();
          return room;
        },
      }),
    );
  },
});

async function openRoom(replicas: number) {
  const site = await openHotel({ collections: definitions, replicas });
  await write(site.at(0), createRoom('blue'));
  await settled();
  return site;
}

it.each([
  'payThenLike { likes }',
  'likeThenPay { room { likes } }',
  'likeIfOpen { likes }',
  'likeByPothos { likes }',
  'payThenCount',
  'countInside',
])('ten concurrent calls of %s charge ten times, and each shows its own result', async (field) => {
  const server = (await openRoom(1)).at(0);

  const answers = await Promise.all(Array.from({ length: 10 }, () => server.ask(`mutation { ${field} }`, {}, asAdmin)));

  expect(answers.flatMap(({ errors }) => errors)).toEqual([]);
  const likes = answers.map(({ data }) => Number(/\d+/.exec(JSON.stringify(data))));
  expect(likes.toSorted((a, b) => a - b)).toEqual([1, 2, 3, 4, 5, 6, 7, 8, 9, 10]);
  expect(charges).toBe(10);
});

it.each([
  'holdOutside { __typename }',
  'bookOutside { __typename }',
  'countThenPay',
  'desk { hold(name: "Ann") { name } }',
])('if what %s has read outside of its transaction changes, it is refused and not called again', async (field) => {
  const site = await openRoom(2);

  expect(await race(site.replicas, field, 2)).toEqual({ ok: 1, TRANSACTION_CONFLICT: 3 });
  expect(charges).toBe(4);
});

it.each([1, 2, 3])('buyers at %i replicas get a bed or the refusal of the app, and no conflict', async (replicas) => {
  const site = await openRoom(replicas);
  await write(site.at(0), 'updateRoom(id: "blue", increment: { beds: 3 }) { __typename }');
  await settled();

  expect(await race(site.replicas, 'payForBed { __typename }', 12 / replicas)).toEqual({ ok: 3, SOLD_OUT: 9 });
  expect(charges).toBe(12);
});

it('a failure that the resolver has caught must still hold at the commit', async () => {
  const server = (await openRoom(1)).at(0);
  const lock = (is: boolean) => write(server, `updateRoom(id: "blue", set: { isLocked: ${is} }) { __typename }`);
  await lock(true);
  expect(await write(server, 'bookOrWait { __typename }')).toBe('ok');

  const waiting = write(server, 'bookOrWait { __typename }');
  await pass(20);
  await lock(false);

  expect(await waiting).toBe('TRANSACTION_CONFLICT');
});

it('a mutation that is committed gets its first result if a field of the later one fails', async () => {
  const server = (await openRoom(1)).at(0);
  const likeThenPay = () => server.ask('mutation { likeThenPay { room { firstLike } } }', {}, asAdmin);

  const answers = await Promise.all([likeThenPay(), likeThenPay()]);

  expect(answers).toMatchObject(Array(2).fill({ data: { likeThenPay: { room: { firstLike: 1 } } }, errors: [] }));
  expect(await read(server, 'room(id: "blue") { likes }')).toEqual({ room: { likes: 2 } });
});

it('a client without a token reads its own write at a replica that gets the log later', async () => {
  const site = await openRoom(2);
  site.at(1).link.conditions.lostMessages = 1;

  for (const id of ['red', 'green']) {
    await write(site.at(0), createRoom(id));
    expect(await read(site.at(1), `room(id: "${id}") { name }`)).toEqual({ room: { name: id } });
  }
  await write(site.at(0), createRoom('pink'));
  expect(await write(site.at(1), 'updateRoom(id: "pink", set: { holder: "Ann" }) { __typename }')).toBe('ok');
});

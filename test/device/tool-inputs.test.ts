/** What the tools take from a resolver that was written for another database. */
import { describe, expect, it } from 'vitest';
import * as t from '../../definitions/language.ts';
import { createTestSite } from '../../testing/testing.ts';
import { World } from '../world/world.ts';
import { openAt } from './bookings.ts';

const ids = (documents: readonly { id: string }[]) => documents.map(({ id }) => id);

describe.each(['server', 'device'] as const)('at the %s', (place) => {
  it('a write takes each name under which a field is read, and refuses two that disagree', async () => {
    await using world = await World.open();
    const { write, read } = await openAt(world, place);
    const input = { id: 'mine', roomId: 'red', sparesIds: ['blue'], fallback: { roomId: 'blue' } };
    const upserted = (document: object) => write(({ upsert }) => upsert('bookings', document).roomId);

    expect(await write(({ upsert }) => upsert('bookings', input))).toMatchObject({
      _id: 'mine',
      room: 'red',
      spares: ['blue'],
      fallback: { room: 'blue' },
    });
    await write(({ update }) => update('bookings', 'mine', { set: { ...input, roomId: 'blue' } }));
    await write(({ update }) => update('bookings', 'mine', { add: { sparesIds: ['red'] } }));
    await write(({ update }) => update('bookings', 'b1', { remove: ['roomId'], discard: { sparesIds: ['blue'] } }).id);

    expect(
      await read(({ get }) =>
        ['mine', 'b1'].map((id) => get('bookings', id)).map((one) => [one?.roomId, one?.sparesIds]),
      ),
    ).toEqual([
      ['blue', ['blue', 'red']],
      [null, []],
    ]);
    expect(await upserted({ id: null, room: 'red', roomId: 'red' })).toBe('red');
    expect(await upserted({ room: 'red', roomId: 'blue' })).toMatch(/^document.roomId: is the same field as room/);
    expect(await upserted({ _id: 'one', id: 'other' })).toMatch(/^document.id: is the same field as _id/);
    expect(await write(({ update }) => update('bookings', 'b2', { set: input }))).toMatch(/^set.id: .* never changes/);
    expect(await write(({ update }) => update('bookings', 'b2', { set: { room: 'red' }, remove: ['roomId'] }))).toMatch(
      /roomId is in set as well/,
    );
  });

  it('a Date or a URL becomes the value of its field, in writes and in filters', async () => {
    await using world = await World.open();
    const { write, read } = await openAt(world, place);
    const [time, link] = [new Date('2026-05-05T10:00:00+02:00'), new URL('https://example.com/a b')];
    const [instant, href] = ['2026-05-05T08:00:00.000Z', 'https://example.com/a%20b'];
    const values = { startsAt: time, day: time, link, reminders: [time], fallback: { until: time } };
    const stored = {
      startsAt: instant,
      day: '2026-05-05',
      link: href,
      reminders: [instant],
      fallback: { until: instant },
    };
    const upserted = (document: object) => write(({ upsert }) => upsert('bookings', document));

    expect(await write(({ upsert }) => upsert('bookings', { id: 'new', ...values }))).toMatchObject(stored);
    expect(await write(({ update }) => update('bookings', 'b2', { set: values }))).toMatchObject(stored);
    const where = {
      startsAt: { lte: time },
      day: { in: [time] },
      link: { eq: link },
      reminders: { contains: time },
      fallback: { until: { eq: time } },
    };
    expect(await read(({ find }) => ids(find('bookings', { where })))).toEqual(['b2', 'new']);
    expect(await upserted({ extra: { seen: [time], none: undefined } })).toMatchObject({ extra: { seen: [instant] } });
    expect(await upserted({ guests: time })).toBe('document.guests: is a Date, but the field is an int: convert it');
    expect(await upserted({ day: new Date('never') })).toMatch(/^document.day: is an invalid Date/);
  });

  it('an undefined condition is an absent one, and an undefined operand is refused', async () => {
    await using world = await World.open();
    const { read } = await openAt(world, place);
    const found = (where: object) => read(({ find }) => ids(find('bookings', { where })));
    const guests = { gt: 1 };

    expect(await read(({ count }) => count('bookings', { where: { guests: undefined, id: undefined } }))).toBe(3);
    expect(await found({ guests, fallback: { room: undefined }, and: [undefined, { day: undefined }] })).toEqual([
      'b2',
    ]);
    expect(await found({ or: [undefined, { guests }], not: undefined })).toEqual(['b2']);
    expect(await found({ or: [undefined] })).toMatch(/^where.or: is empty/);
    expect(await found({ not: { guests: undefined } })).toMatch(/^where.not: is empty/);
    expect(await found({ roomId: { eq: undefined } })).toMatch(
      /^where.roomId.eq: is undefined: to leave the condition out/,
    );
    expect(await found({ guests: { gt: 1, lt: undefined } })).toMatch(/^where.guests.lt: is undefined/);
    expect(await found({ guests: null })).toMatch(/null is not a filter/);
  });

  it('filters and orders take both names of a reference, and id', async () => {
    await using world = await World.open();
    const { read } = await openAt(world, place);
    const found = (where: object) => read(({ find }) => ids(find('bookings', { where })));

    expect(await read(({ find }) => ids(find('bookings', { where: { room: { eq: 'blue' } } })))).toEqual(['b3']);
    expect(await read(({ find }) => ids(find('bookings', { orderBy: [{ roomId: 'ASC' }, { id: 'DESC' }] })))).toEqual([
      'b3',
      'b2',
      'b1',
    ]);
    expect(await found({ room: { ne: 'blue', is: { name: { eq: 'Red' } } }, id: { ne: 'b1' } })).toEqual(['b2']);
    expect(await found({ sparesIds: { contains: 'blue' } })).toEqual(['b1']);
    expect(await found({ room: { eq: 'red' }, roomId: { eq: 'blue' } })).toMatch(/^where.roomId: is the same field/);
  });

  it.each([
    { generated: false, strict: undefined, isRefused: true },
    { generated: false, strict: false, isRefused: false },
    { generated: true, strict: undefined, isRefused: true },
    { generated: true, strict: false, isRefused: false },
  ])('a write refuses other keys as an import does: %o', async ({ generated, strict, isRefused }) => {
    const access = { read: t.signedIn(true), create: t.signedIn, update: t.signedIn };
    const collections = {
      users: t.collection('User', { name: t.string() }, { access, ...(strict === false && { strict }) }),
    };
    const typeDefs = `type Query { none: ID } input UserInput { id: ID, name: String, nmae: String }
      type Mutation { add(input: UserInput!): ID, change(input: UserInput!): ID }`;
    type Args = { input: { id: string } };
    const resolvers = {
      Query: { none: () => null },
      Mutation: {
        add: (_, { input }: Args, { upsert }) => upsert('users', input).id,
        change: (_, { input }: Args, { update }) => update('users', input.id, { set: input }).id,
      },
    } satisfies t.Resolvers<typeof collections>;
    await using site = await createTestSite({
      collections: t.defineCollections(collections, { typeDefs, resolvers, api: { generated } }),
    });
    const ann = site.user('ann');
    const phone = await ann.device({ sync: [{ collection: 'users' }], resolvers });
    await phone.goOffline();
    const asker = place === 'server' ? ann : phone;
    expect((await asker.execute('mutation { add(input: { id: "u", name: "N" }) }')).data).toEqual({ add: 'u' });

    for (const field of ['add', 'change']) {
      const { errors } = await asker.execute(`mutation { ${field}(input: { id: "u", nmae: "N" }) }`);
      expect(errors?.[0]?.message).toEqual(
        isRefused ? expect.stringMatching(/nmae is not defined.*mean name/) : undefined,
      );
    }
  });
});

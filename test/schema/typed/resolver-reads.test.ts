/** `count` of custom resolvers, and `find` and `count` in their transactions. */
import { GraphQLError } from 'graphql';
import { afterAll, beforeAll, beforeEach, describe, expect, it } from 'vitest';
import { rightsByRules } from '../../../access/rules.ts';
import { ForbiddenError } from '../../../common/errors.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import * as t from '../../../definitions/language.ts';
import type { Writer } from '../../../definitions/tool-types.ts';
import { Prepared } from '../../../server/operation/request.ts';
import { operator, person } from '../../access/rights.ts';
import { type Api, openApi } from '../api.ts';

const mine = t.signedIn({ user: { eq: t.claim('sub') } });
const inMyRoom = t.signedIn({ room: { is: { members: { some: { user: { eq: t.claim('sub') } } } } } });
const collections = {
  rooms: t.collection('Room', { name: t.string() }, { access: { read: t.signedIn } }),
  members: t.collection(
    'Member',
    { room: t.reference('rooms', { reverse: 'members' }), user: t.string() },
    { access: { read: mine, create: mine, remove: mine } },
  ),
  seats: t.collection(
    'Seat',
    {
      room: t.reference('rooms'),
      row: t.int({ index: true, max: 100 }),
      note: t.string(),
      price: t.int({ read: t.role('clerk') }),
    },
    { search: ['note'], access: { read: inMyRoom, create: inMyRoom, update: inMyRoom, remove: inMyRoom } },
  ),
};

/** What the mutation `work` does in its transaction, and then before it ends. */
let work: (writer: Writer<typeof collections>) => void;
let afterwards: () => Promise<unknown>;

const definitions = checkDefinitions(
  t.defineCollections(collections, {
    extend(builder, { reader, transaction, asAdmin }) {
      builder.queryField('seatCount', (t) =>
        t.int({
          args: { where: t.arg({ type: 'SeatFilter' }), search: t.arg.string(), ofAll: t.arg.boolean() },
          resolve: (_, { ofAll, ...query }, context) =>
            reader(ofAll ? asAdmin(context) : context).count('seats', query),
        }),
      );
      builder.mutationField('work', (t) =>
        t.field({
          type: ['Seat'],
          async resolve(_, __, context) {
            const seats = transaction(context, (writer) => {
              work(writer);
              return writer.find('seats', { orderBy: [{ row: 'DESC' }], first: 1 });
            });
            await afterwards();
            return seats;
          },
        }),
      );
    },
  }),
);

let api: Api;
const asAnn = () => api.as(person('ann'));
const addSeat = (seat: string) => api.as(operator).run(`mutation { upsertSeat(seat: { ${seat} }) { __typename } }`);
const lastSeat = async () => Object(await asAnn().run('mutation { work { row } }')).work;

beforeAll(async () => {
  api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
});
beforeEach(async () => {
  afterwards = async () => {};
  await api.as(operator).run(
    `mutation ($seats: [SeatInput!]!) {
      upsertRooms(documents: [{ _id: "red" }, { _id: "blue" }]) { __typename }
      upsertMember(member: { _id: "m", room: "red", user: "ann" }) { __typename }
      upsertSeats(documents: $seats) { __typename }
    }`,
    {
      seats: Array.from({ length: 40 }, (_, row) => ({
        _id: `s${row}`,
        row,
        room: row < 10 ? 'red' : 'blue',
        note: row % 2 === 0 ? 'by the aisle' : null,
      })),
    },
  );
  return () =>
    api.as(operator).run(`mutation {
      removeSeats(where: {}, all: true) { __typename } removeMembers(where: {}, all: true) { __typename }
    }`);
});
afterAll(() => api[Symbol.asyncDispose]());

/** The reads of an operation of the admin. */
async function explained(query: string): Promise<unknown> {
  const request = { principal: operator, client: undefined, query, extensions: { explain: true }, mayWrite: true };
  const prepared = api.execution.prepare(request);
  return prepared instanceof Prepared && (await api.execution.run(prepared)).result.extensions?.explain;
}

describe('count', () => {
  it('counts what the caller may see', async () => {
    const query = `{ own: seatCount  far: seatCount(where: { row: { gte: 7 } })  found: seatCount(search: "aisle")
      all: seatCount(ofAll: true) }`;
    expect(await asAnn().run(query)).toEqual({ own: 10, far: 3, found: 5, all: 40 });
    expect(await api.as(person('bob')).run(query)).toEqual({ own: 0, far: 0, found: 0, all: 40 });
  });

  it('refuses a filter of a hidden field', async () => {
    expect(await asAnn().refused('{ seatCount(where: { price: { gt: 5 } }) }')).toMatchObject({
      code: 'BAD_USER_INPUT',
      message: expect.stringContaining('you may not read price'),
    });
  });

  it('reads no document if an index decides the filter', async () => {
    expect(await explained('{ seatCount(where: { row: { gte: 7 } }) }')).toMatchObject([
      { index: "['row']", documentsRead: 0 },
    ]);
  });
});

describe('find and count in a transaction', () => {
  it('see its earlier writes, but none that has failed', async () => {
    const seen: unknown[] = [];
    work = ({ find, count, upsert, update, remove }) => {
      const where = { row: { gte: 8 } };
      const look = () => {
        const ids = find('seats', { where, orderBy: [{ row: 'ASC' }] }).map(({ _id }) => _id);
        seen.push([ids.join(), count('seats', { where }), count('seats', { search: 'window' })]);
      };
      look();
      upsert('seats', { _id: 'new', room: 'red', row: 50, note: 'window' });
      update('seats', 's0', { set: { row: 20 } });
      remove('seats', 's8');
      look();
      expect(() => update('seats', 's9', { set: { room: 'blue', row: 1 } })).toThrow(ForbiddenError);
      look();
    };
    expect(await lastSeat()).toEqual([{ row: 50 }]);
    expect(seen).toEqual([
      ['s8,s9', 2, 0],
      ['s9,s0,new', 3, 1],
      ['s9,s0,new', 3, 1],
    ]);
  });

  it('follow the rights that its earlier writes give and take', async () => {
    const counts: number[] = [];
    work = ({ count, upsert, remove }) => {
      counts.push(count('seats'));
      upsert('members', { room: 'blue', user: 'ann' });
      counts.push(count('seats'));
      remove('members', 'm');
      counts.push(count('seats'));
    };
    expect(await lastSeat()).toEqual([{ row: 39 }]);
    expect(counts).toEqual([10, 40, 30]);
  });

  it('use an index beside its own writes', async () => {
    work = ({ upsert }) => void upsert('seats', { row: 99 });
    const [read] = Object(await explained('mutation { work { row } }'));
    expect(read).toMatchObject({ index: "['row']" });
    expect(read.documentsRead).toBeLessThan(5);
  });

  it('see in the second run what others have written meanwhile', async () => {
    work = ({ count, upsert }) => void upsert('seats', { room: 'red', row: 50 + count('seats') });
    afterwards = () => addSeat('_id: "between", room: "red", row: 1');
    expect(await lastSeat()).toEqual([{ row: 61 }]);
    expect(await asAnn().run('{ seatCount(where: { row: { gte: 50 } }) }')).toEqual({ seatCount: 1 });
  });

  it('keep a limit at one replica, however many mutations run at once', async () => {
    work = ({ count, upsert }) => {
      if (count('seats') >= 13) throw new GraphQLError('the room is full', { extensions: { code: 'FULL' } });
      upsert('seats', { room: 'red', row: 50 });
    };
    const answers = await Promise.all(Array.from({ length: 8 }, () => asAnn().answer('mutation { work { row } }')));
    expect(answers.flatMap(({ errors = [] }) => errors.map(({ extensions }) => extensions.code))).toEqual(
      Array(5).fill('FULL'),
    );
    expect(await asAnn().run('{ seatCount }')).toEqual({ seatCount: 13 });
  });
});

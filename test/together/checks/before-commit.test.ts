/** What `beforeCommit` reads holds at the commit, whoever writes. */
import { beforeEach, expect, it } from 'vitest';
import { claim, collection, counter, defineCollections, int, signedIn, string } from '../../../definitions/language.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { openWorld, settled } from '../../world/present.ts';
import { access, openHotel, post, race, read, write } from './hotel.ts';

beforeEach(openWorld);

const taken = { code: 'TAKEN', message: 'It is taken' };

const definitionsWith = (merges?: boolean) =>
  defineCollections(
    {
      visits: collection(
        'Visit',
        { day: int(), note: string(), guest: string({ onCreate: claim('sub') }) },
        {
          access: { read: signedIn({ guest: { eq: claim('sub') } }), create: signedIn },
          merges,
          beforeCommit({ after, count }) {
            if (!after) return undefined;
            return count('visits', { where: { _id: { ne: after._id }, day: { eq: after.day } } }) > 0
              ? taken
              : undefined;
          },
        },
      ),
      loans: collection(
        'Loan',
        { euros: int() },
        {
          access,
          beforeCommit: ({ aggregate, find }) =>
            Number(aggregate('loans').groups[0]?.euros?.sum) > 100 || find('loans').length > 9 ? taken : undefined,
        },
      ),
      items: collection(
        'Item',
        { title: string(), stock: counter() },
        { access, beforeCommit: ({ after }) => (after && after.stock < 0 ? taken : undefined) },
      ),
      trips: collection(
        'Trip',
        { from: int(), to: int(), name: string() },
        { access, beforeCommit: ({ after }) => (after && Number(after.from) > Number(after.to) ? taken : undefined) },
      ),
      notes: collection(
        'Note',
        { text: string(), tag: string() },
        { access, beforeCommit: ({ after }) => (after?.text === '' ? { code: 'EMPTY', message: 'Empty' } : undefined) },
      ),
    },
    { history: { days: 1 } },
  );

const visit = (day: number, id = '') => `createVisit(visit: { day: ${day}, ${id && `_id: "${id}"`} }) { __typename }`;

it('count, aggregate and a counter hold against rivals at another replica', async () => {
  const site = await openHotel({ collections: definitionsWith() });
  await write(
    site.at(0),
    'createItem(item: { _id: "tea" }) { __typename } updateItem(id: "tea", increment: { stock: 2 }) { __typename }',
  );
  await settled();

  expect(await race(site.replicas, visit(1), 3)).toEqual({ ok: 1, TAKEN: 5 });
  expect(await race(site.replicas, 'createLoan(loan: { euros: 30 }) { __typename }', 3)).toEqual({ ok: 3, TAKEN: 3 });
  expect(await race(site.replicas, 'updateItem(id: "tea", increment: { stock: -1 }) { __typename }', 3)).toEqual({
    ok: 2,
    TAKEN: 4,
  });
});

it('a rule between two fields holds against edits of each at two replicas, and an old edit still loses to a newer', async () => {
  const site = await openHotel({ collections: definitionsWith() });
  const edit = (fields: string) => `updateTrip(id: "t", set: { ${fields} }) { __typename }`;
  await write(site.at(0), 'createTrip(trip: { _id: "t", from: 1, to: 9, name: "newer" }) { __typename }');
  await settled();

  const outcomes = await Promise.all([write(site.at(0), edit('from: 6')), write(site.at(1), edit('to: 4'))]);
  await write(site.at(0), edit('name: "older"'), { causality: { basedOn: '', writtenAt: 1e12 } });

  expect(outcomes.toSorted()).toEqual(['TAKEN', 'ok']);
  expect(await read(site.at(0), 'trip(id: "t") { name }')).toEqual({ trip: { name: 'newer' } });
});

it('sees the documents that the rules hide from the writer, and all writes of the operation', async () => {
  const server = (await openHotel({ collections: definitionsWith(), replicas: 1 })).at(0);
  const codeFor = async (sub: string, fields: string) => {
    const { errors } = await server.ask(
      `mutation { ${fields} }`,
      {},
      { authorization: `Bearer ${await tokenOf({ sub })}` },
    );
    return errors[0]?.extensions?.code;
  };

  expect(await codeFor('ann', visit(1))).toBeUndefined();
  expect(await codeFor('bob', visit(1))).toBe('TAKEN');
  expect(await codeFor('bob', `a: ${visit(2)} b: ${visit(2)}`)).toBe('TAKEN');
});

it('refuses an undo that would bring a rival back', async () => {
  const server = (await openHotel({ collections: definitionsWith(), replicas: 1 })).at(0);
  await write(server, visit(1, 'first'));
  const { extensions } = await post(server, 'removeVisit(id: "first") { __typename }');
  await write(server, visit(1, 'second'));

  expect(await write(server, `undo(transaction: "${extensions.causality.transaction}") { __typename }`)).toBe('TAKEN');
  expect(await read(server, 'visits { totalCount }')).toEqual({ visits: { totalCount: 1 } });
});

it.each([
  [undefined, 'STORE_UNAVAILABLE'],
  [true, 'ok'],
])(
  'with merges: %s, a replica without Redis answers %s, and takes what checks only its own values',
  async (merges, code) => {
    const server = (await openHotel({ collections: definitionsWith(merges), replicas: 1 })).at(0);
    server.cutFromRedis();
    await settled();

    expect(await write(server, visit(1))).toBe(code);
    expect(await write(server, 'upsertNote(note: { _id: "n" }) { __typename }')).toBe('ok');
    expect(await write(server, 'updateNote(id: "n", set: { text: "Hi" }) { __typename }')).toBe('ok');
    expect(await write(server, 'updateNote(id: "n", set: { tag: "red" }) { __typename }')).toBe('STORE_UNAVAILABLE');
  },
);

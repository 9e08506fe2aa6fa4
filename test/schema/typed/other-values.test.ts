/** Values that are not in the form of their field: in filters, and in documents from before the definition. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, date, dateTime, decimal, int64, reference, string } from '../../../definitions/language.ts';
import { fitsWhole } from '../../../definitions/misfits.ts';
import { objectFromJson } from '../../../replica/values/json.ts';
import { encodeGlobalId } from '../../../resolvers/global-ids.ts';
import { type Api, idsAt, openApi, textAt } from '../api.ts';

const definitions = checkDefinitions({
  shops: collection('Shop', { name: string() }),
  visits: collection('Visit', {
    at: dateTime({ index: true }),
    day: date(),
    price: decimal({ index: true }),
    size: int64(),
    shop: reference('shops'),
  }),
});
const globalId = (id: string) => encodeGlobalId({ view: 'typed', collection: 'shops', id });

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions, { warns: true });
  const stored = {
    a: { at: '2026-02-28T23:00:00.000Z', day: '2026-02-28', price: '9.50', size: 7, shop: '1' },
    b: { at: '2026-03-01T11:00:00Z', day: '2026-03-01', price: 10, size: { $int64: String(2n ** 60n) }, shop: 1 },
    c: { at: 'soon', price: 'ask us', size: 1.5, shop: globalId('2') },
    d: { at: 1772359200, shop: '2' },
    e: { at: '2026-04-01 10:00:00', price: null },
  };
  const transaction = api.replica.begin();
  for (const [id, fields] of Object.entries(stored))
    transaction.request((writer) => writer.upsert('visits', id, objectFromJson(fields, id), 'MERGE', () => false));
  await api.replica.commit(transaction);
  transaction.close();
});
afterAll(() => api[Symbol.asyncDispose]());

const find = 'query ($where: Filter) { documents(collection: "visits", where: $where) { nodes { _id } } }';
const found = async (where: object) => idsAt(await api.run(find, { where }), 'documents.nodes');

describe('a generic filter', () => {
  it.each([
    [{ path: 'at', eq: '2026-03-01T13:00:00+02:00' }, 'b'],
    [{ path: 'at', gt: '2026-03-01T00:30:00+02:00', lt: '2026-03-02' }, 'ab'],
    [{ path: 'at', gte: '2026-03' }, 'be'],
    [{ path: 'at', gt: '' }, 'abe'],
    [{ path: 'at', startsWith: '2026-03' }, 'b'],
    [{ path: 'at', contains: 'T23' }, 'a'],
    [{ path: 'day', lt: '2026-02-28T12:00:00.000Z' }, 'a'],
    [{ path: 'price', gt: 5 }, 'ab'],
    [{ path: 'price', startsWith: '9.5' }, 'a'],
    [{ path: 'price', exists: false }, 'd'],
    [{ path: 'price', eq: null }, 'e'],
    [{ path: 'size', lt: 7.5 }, 'ac'],
    [{ path: 'size', lt: 2 ** 63 }, 'abc'],
  ])('compares periods, parts of texts and numbers: %j', async (where, ids) => {
    expect(await found(where)).toBe(ids);
  });

  it.each([
    [{ path: 'at', eq: 'soon' }, 'c'],
    [{ path: 'at', ne: 'soon' }, 'abde'],
    [{ path: 'at', startsWith: 'so' }, 'c'],
    [{ path: 'at', in: ['2026-04-01 10:00:00', 1772359200] }, 'de'],
    [{ path: 'at', gt: 0 }, 'd'],
    [{ path: 'price', eq: 'ask us' }, 'c'],
    [{ path: 'shop', eq: 1 }, 'ab'],
    [{ path: 'shop', eq: globalId('2') }, 'cd'],
  ])('finds stored values that do not fit: %j', async (where, ids) => {
    expect(await found(where)).toBe(ids);
  });

  it.each([
    [{ path: 'at', lt: '2026-03-01 12:00:00' }, 'where.lt', 'has no time zone'],
    [{ path: 'at', lt: 'yesterday' }, 'where.lt', 'give an instant such as'],
    [{ path: 'at', ne: '2026-03-01T11:00:00' }, 'where.ne', 'has no time zone'],
    [{ not: { path: 'at', gte: 1772359200 } }, 'where.not.gte', 'give an instant such as'],
    [{ not: { or: [{ path: 'price', in: [10, '9,50'] }] } }, 'where.not.or.0.in.1', 'give a decimal number'],
    [{ path: 'day', gt: '1.3.2026' }, 'where.gt', 'give a day such as'],
    [{ path: 'size', eq: 2 ** 60 }, 'where.eq', 'may have lost digits'],
  ])('removes nothing by a value that would select the wrong documents: %j', async (where, argument, problem) => {
    const remove = 'mutation ($where: Filter!) { removeMany(collection: "visits", where: $where) { ids } }';
    const message = expect.stringContaining(problem);
    expect(await api.refused(remove, { where })).toEqual({ code: 'BAD_USER_INPUT', argument, message });
  });

  it('gets no warning about the keypath of a defined field', async () => {
    const query = `{ documents(collection: "visits", where: { path: "at", exists: true }, orderBy: [{ path: "price" }]) { totalCount } }`;
    expect((await api.answer(query)).extensions?.warnings).toBeUndefined();
  });

  it('takes a text as the _id of a document that has it, before it takes it as a global id', async () => {
    await api.run(`mutation { upsert(collection: "shops", document: { _id: "${globalId('2')}" }) { __typename } }`);
    expect(await found({ path: 'shop', eq: globalId('2') })).toBe('c');
    const typed = 'query ($id: ID) { visits(where: { shopId: { eq: $id } }) { nodes { _id } } }';
    expect(idsAt(await api.run(typed, { id: globalId('2') }), 'visits.nodes')).toBe('c');
  });
});

describe('the typed API', () => {
  it('shows a stored value of another spelling, which counts as fitting', async () => {
    expect(await api.run('{ b: visit(id: "b") { at price } c: visit(id: "c") { at price } }')).toEqual({
      b: { at: '2026-03-01T11:00:00.000Z', price: '10' },
      c: { at: null, price: null },
    });
    expect(fitsWhole({ kind: 'dateTime' }, '2026-03-01T11:00:00Z')).toBe(true);
  });

  it('says that an instant has no time zone', async () => {
    const query = 'query ($at: DateTime) { visits(where: { at: { lt: $at } }) { totalCount } }';
    expect((await api.refused(query, { at: '2026-03-01 12:00:00' })).message).toContain('has no time zone');
  });

  it('takes a cursor that an earlier release made of an order by an instant or a decimal', async () => {
    const page = async (field: string, cursor: readonly unknown[]) => {
      const query = `query ($after: String) { visits(orderBy: [{ ${field}: ASC }], first: 1, after: $after) { nodes { _id } } }`;
      const after = Buffer.from(JSON.stringify(cursor)).toString('base64url');
      return textAt(await api.run(query, { after }), 'visits.nodes.0._id');
    };
    expect(await page('at', ['vf4VENmY', 'a', [['2026-02-28T23:00:00.000Z']]])).toBe('b');
    expect(await page('price', ['0xWpY8NC', 'a', [['000195']]])).toBe('b');
  });

  it('has one live group for equal decimals, under the shortest of their spellings', async () => {
    const write = (_id: string, price: string) =>
      api.run('mutation ($visit: VisitInput!) { upsertVisit(visit: $visit) { __typename } }', {
        visit: { _id, price },
      });
    await write('x', '7.50');
    const groups = '{ key { price } count }';
    await using live = await api.subscribe(
      `subscription { visitsAggregate(where: { price: { eq: 7.5 } }, groupBy: [price]) { changed ${groups} removed ${groups} } }`,
    );
    const group = (price: string, count: number) => [{ key: { price }, count }];
    expect(await live.next()).toEqual({ visitsAggregate: { changed: group('7.50', 1), removed: [] } });
    await write('y', '7.5');
    expect(await live.next()).toEqual({ visitsAggregate: { changed: group('7.5', 2), removed: group('7.50', 1) } });
    await write('y', '7.500');
    expect(await live.next()).toEqual({ visitsAggregate: { changed: group('7.50', 2), removed: group('7.5', 2) } });
  });
});

/** Groups by day, week, month and year. */
import { afterAll, beforeAll, describe, expect, it, vi } from 'vitest';
import { queryLimits } from '../../../common/limits/queries.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { collection, date, dateTime, int, list, string } from '../../../definitions/language.ts';
import { timeZoneNamed } from '../../../replica/values/time-zones.ts';
import { scaled, seed } from '../../seed.ts';
import { Random } from '../../simulation/random.ts';
import { type Api, openApi } from '../api.ts';

const fields = { at: dateTime(), day: date(), stops: list(dateTime()), shop: string(), items: int() };
const definitions = checkDefinitions({
  sales: collection('Sale', fields),
  visits: collection('Visit', { ...fields, at: dateTime({ index: true }) }),
});

let api: Api;
beforeAll(async () => {
  api = await openApi(definitions);
});
afterAll(() => api[Symbol.asyncDispose]());

type Fields = Readonly<Record<string, unknown>>;

/** Replaces the documents of a collection, and bypasses its definition as an older release may have. */
async function store(name: string, documents: readonly Fields[]): Promise<void> {
  await api.run(`mutation { removeMany(collection: "${name}", where: {}, all: true) { ids } }`);
  const transaction = api.replica.begin();
  transaction.request((writer) =>
    documents.map((one, id) => writer.upsert(name, String(id), Object(one), 'MERGE', () => false)),
  );
  await api.replica.commit(transaction);
}

/** The first part of each key, and the count. */
async function groupsOf(name: string, by: string, period: string, timeZone = 'UTC') {
  const answer = await api.run(
    `{ aggregate(collection: "${name}", groupBy: "${by}", period: ${period}, timeZone: "${timeZone}") { groups { key count } } }`,
  );
  return Object(answer).aggregate.groups.map(({ key, count }: Fields) => [Object(key)[0], count]);
}

/** The types of Intl take `format` for a method, but it is a getter. */
const spyOnFormat = () => vi.spyOn<{ format: unknown }, 'format'>(Intl.DateTimeFormat.prototype, 'format', 'get');

describe('the period of an instant', () => {
  it.each([
    ['a day of 23 hours', 'DAY', 'Europe/Berlin', '2026-03-29T21:59:59.999Z', '2026-03-28T23:00:00'],
    ['the day after it', 'DAY', 'Europe/Berlin', '2026-03-29T22:00:00Z', '2026-03-29T22:00:00'],
    ['a day of 25 hours', 'DAY', 'Europe/Berlin', '2026-10-25T22:30:00Z', '2026-10-24T22:00:00'],
    ['a day without midnight', 'DAY', 'America/Sao_Paulo', '2018-11-04T12:00:00Z', '2018-11-04T03:00:00'],
    ['a day with two midnights', 'DAY', 'America/Havana', '2026-11-01T05:30:00Z', '2026-11-01T04:00:00'],
    ['a day that returns', 'DAY', 'America/St_Johns', '2000-10-29T03:00:00Z', '2000-10-28T02:30:00'],
    ['a day that begins at 00:30', 'DAY', 'America/Toronto', '1919-03-31T12:00:00Z', '1919-03-31T04:30:00'],
    ['the day after one that was left out', 'DAY', 'Pacific/Apia', '2011-12-30T10:00:00Z', '2011-12-30T10:00:00'],
    ['a zone with quarter hours', 'MONTH', 'asia/kathmandu', '2026-01-31T18:15:00Z', '2026-01-31T18:15:00'],
    ['a week that begins in the old year', 'WEEK', 'Asia/Kolkata', '2027-01-03T18:29:00Z', '2026-12-27T18:30:00'],
    ['the last moment before 1970', 'WEEK', 'UTC', '1969-12-31T23:59:59.999Z', '1969-12-29T00:00:00'],
    ['the first year', 'YEAR', 'America/New_York', '0001-06-01T00:00:00Z', '0001-01-01T04:56:02'],
    ['the first instant', 'WEEK', 'UTC', '0000-01-01T00:00:00Z', '0000-01-01T00:00:00'],
    ['the last instant', 'YEAR', 'Europe/Berlin', '9999-12-31T23:59:59Z', '9999-12-31T23:00:00'],
  ])('is right for %s', async (_, period, timeZone, at, start) => {
    await store('sales', [{ at }]);
    const query = `{ salesAggregate(groupBy: [at], period: ${period}, timeZone: "${timeZone}") { groups { key { at } } } }`;
    expect(await api.run(query)).toEqual({ salesAggregate: { groups: [{ key: { at: `${start}.000Z` } }] } });
  });

  it.each(['sales', 'visits'])('of %s is the same in each spelling, and null without an instant', async (name) => {
    const spellings = ['2026-03-01T00:30:00+01:00', '2026-02-28 23:30:00 UTC', '20260228T1830-05'];
    await store(name, [
      ...[...spellings, '2026-03-01 00:30', '2026-03-01', 7, null].map((at) => ({ at })),
      { items: 1 },
    ]);
    expect(await groupsOf(name, 'at', 'MONTH', 'Europe/Berlin')).toEqual([
      [null, 5],
      ['2026-02-28T23:00:00.000Z', 3],
    ]);
  });

  it('takes Intl some calls for each day, and none for each document', async () => {
    const start = Date.parse('2031-03-25T00:00:00Z');
    await store(
      'sales',
      Array.from({ length: 1_000 }, (_, place) => ({ at: new Date(start + place * 600_000).toISOString() })),
    );
    using format = spyOnFormat();
    expect(await groupsOf('sales', 'at', 'DAY', 'Europe/Lisbon')).toHaveLength(7);
    expect(format).toHaveBeenCalled();
    expect(format.mock.calls.length).toBeLessThan(40);
  });

  it('is found again when the offsets of too many days have been kept', () => {
    const zone = timeZoneNamed('Asia/Tokyo');
    zone?.offsetAt(0);
    for (let day = 1; day <= queryLimits.timeZoneDays; day++) zone?.offsetAt(day * 86_400_000);
    using format = spyOnFormat();
    expect(zone?.offsetAt(0)).toBe(9 * 3_600_000);
    expect(format).toHaveBeenCalled();
  });
});

describe('groups by period', () => {
  it('leave a day in its place, whatever the zone', async () => {
    await store('sales', [{ day: '2026-01-01' }, { day: '2026-01-04T00:00:00Z' }, { day: '2026-01-05' }]);
    expect(await groupsOf('sales', 'day', 'WEEK', 'Pacific/Honolulu')).toEqual([
      ['2025-12-29', 2],
      ['2026-01-05', 1],
    ]);
  });

  it('count a document once in each period of its list, and leave a defined text alone', async () => {
    const stops = ['2026-01-01T01:00:00Z', '2026-01-31T01:00:00Z', '2026-02-01T01:00:00Z'];
    await store('sales', [{ stops, shop: '2026-01-15' }]);
    const query = '{ salesAggregate(groupBy: [stops, shop], period: MONTH) { groups { key { stops shop } count } } }';
    expect(Object(await api.run(query)).salesAggregate.groups).toEqual([
      { key: { stops: '2026-01-01T00:00:00.000Z', shop: '2026-01-15' }, count: 1 },
      { key: { stops: '2026-02-01T00:00:00.000Z', shop: '2026-01-15' }, count: 1 },
    ]);
  });

  it('take the values of an undefined collection by their spelling', async () => {
    const values = ['2026-05-17', '2026-05-17T12:00:00+02:00', '2026-05-17 00:00', 'soon', 5];
    await store(
      'others',
      values.map((at) => ({ at })),
    );
    const keys = [5, '2026-05-01', '2026-05-01T00:00:00.000Z', '2026-05-17 00:00', 'soon'];
    expect(await groupsOf('others', 'at', 'MONTH')).toEqual(keys.map((key) => [key, 1]));
  });

  it.each([
    ['groupBy: [at], period: DAY, timeZone: "Europe/Atlantis"', 'timeZone', 'such as "Europe/Berlin"'],
    ['groupBy: [at], period: DAY, timeZone: "IST"', 'timeZone', 'is no time zone'],
    ['groupBy: [at], period: DAY, timeZone: ""', 'timeZone', 'is no time zone'],
    ['groupBy: [at], timeZone: "UTC"', 'timeZone', 'without `period`'],
    ['groupBy: [shop], period: DAY', 'period', 'date and dateTime fields in `groupBy`'],
  ])('refuse %s', async (args, argument, remedy) => {
    for (const kind of ['query', 'subscription'])
      expect(await api.refused(`${kind} { salesAggregate(${args}) { groups { count } } }`)).toEqual({
        code: 'BAD_USER_INPUT',
        argument,
        message: expect.stringContaining(remedy),
      });
  });
});

/** Asks Intl for the date of each instant, and walks back through the calendar. */
function oracleOf(period: string, timeZone: string) {
  const dates = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short' });
  const isFirst = (day: Date) =>
    ({
      WEEK: day.toUTCString().startsWith('Mon'),
      MONTH: day.toISOString().includes('-01T'),
      YEAR: day.toISOString().includes('-01-01T'),
    })[period] ?? true;
  const starts = new Map<string, string>();
  return (at: string): string => {
    const day = new Date(dates.format(new Date(at)));
    while (!isFirst(day)) day.setUTCDate(day.getUTCDate() - 1);
    const first = day.toISOString().slice(0, 10);
    // In these years, all offsets and changes are at quarter hours.
    for (let time = day.getTime() - 15 * 3_600_000; !starts.has(first); time += 900_000)
      if (dates.format(time) >= first) starts.set(first, new Date(time).toISOString());
    return starts.get(first) ?? '';
  };
}

const zones = [
  ...['UTC', 'Europe/Berlin', 'America/Sao_Paulo', 'America/Havana', 'America/St_Johns', 'Asia/Kathmandu'],
  ...['Australia/Lord_Howe', 'Pacific/Apia', 'Asia/Tehran', 'Africa/Casablanca'],
];
/** Clocks change, or a year turns, within two days of each. */
const eventful = [
  ...['1966-10-30', '1970-01-01', '2000-10-29', '2011-12-30', '2018-02-18', '2018-11-04', '2019-05-05', '2021-01-01'],
  ...['2021-03-21', '2021-09-21', '2026-03-08', '2026-03-29', '2026-04-04', '2026-11-01'],
];

it('live groups and fresh ones, which differ only in zone or period, each agree with Intl', async () => {
  const random = new Random(seed);
  const sale = () => {
    const near = Date.parse(random.pick(eventful)) + (random.below(384) - 192) * 900_000 - random.pick([0, 1]);
    return { at: new Date(near).toISOString(), shop: random.pick(['a', 'b']), items: random.below(9) };
  };
  for (let round = 0; round < scaled(2); round++) {
    const name = random.pick(['sales', 'visits']);
    const sales = Array.from({ length: 150 }, sale);
    await store(name, sales);
    const sum = round % 2 === 0;
    const views = [random.pick(zones), random.pick(zones)].flatMap((zone) =>
      ['DAY', 'WEEK', 'MONTH', 'YEAR'].map((period) => ({
        startOf: oracleOf(period, zone),
        field: `{ all: ${name}Aggregate(groupBy: [at${sum ? ', shop' : ''}], period: ${period}, timeZone: "${zone}") {
          groups { key { at shop } count ${sum ? 'items { sum }' : ''} } } }`,
      })),
    );
    const expected = (startOf: (at: string) => string) => {
      const keys = sales.map(({ at, shop }) => `${startOf(at)} ${sum ? shop : ''}`);
      const groups = [...new Set(keys)].sort().map((key) => {
        const [at, shop] = key.split(' ');
        const own = sales.filter((_, place) => keys[place] === key);
        const items = { sum: own.reduce((total, one) => total + one.items, 0) };
        return { key: { at, shop: shop || null }, count: own.length, ...(sum && { items }) };
      });
      return { all: { groups } };
    };
    const live = await Promise.all(views.map(({ field }) => api.subscribe(`subscription ${field}`)));
    for (let step = 0; step < 3; step++) {
      for (const [place, { field, startOf }] of views.entries()) {
        expect(await api.run(field), field).toEqual(expected(startOf));
        expect(await live[place]?.next(), field).toEqual(expected(startOf));
      }
      // The new document makes an event for each subscription.
      const changed = [...Array.from({ length: 10 }, () => random.below(150)), sales.length];
      for (const id of changed) sales[id] = sale();
      await api.run(`mutation ($all: [JSON!]!) { upsertMany(collection: "${name}", documents: $all) { __typename } }`, {
        all: [...new Set(changed)].map((id) => ({ _id: String(id), ...sales[id] })),
      });
    }
    for (const one of live) await one[Symbol.asyncDispose]();
  }
});

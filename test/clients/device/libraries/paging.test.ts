/** Each way in which an app asks for the next page, against a list in memory. */
import { describe, expect, it } from 'vitest';
import type { Result } from '../../../../clients/client/api/types.ts';
import { partsOf, valueAt } from '../../../../clients/libraries/data.ts';
import { LiveQuery } from '../../../../clients/libraries/live-query.ts';
import { Page, type Request, type Source, type Variables } from '../../../../clients/libraries/page.ts';
import { scaled, seed } from '../../../seed.ts';
import { Random } from '../../../simulation/random.ts';

interface Kind {
  readonly text: string;
  /** The ranks from the page's start on. */
  from(ranks: number[], variables: Variables): number[];
  data(rows: { id: string; n: number }[], hasMore: boolean): Record<string, unknown>;
  next(lastPage: unknown, shown: number[]): Variables;
}

const below = (ranks: number[], bound: unknown) => ranks.filter((n) => bound === undefined || n < Number(bound));
const cursorOf = (row?: { n: number }) => (row ? `c${row.n}` : null);
const afterCursor: Kind['from'] = (ranks, { at }) => below(ranks, at && String(at).slice(1));

const kinds: Record<string, Kind> = {
  'a cursor under an alias': {
    text: 'list(after: $at)',
    from: afterCursor,
    data: (nodes, more) => ({ list: { nodes, info: { next: cursorOf(nodes.at(-1)), more } } }),
    next: (page) => ({ at: valueAt(page, ['list', 'info', 'next']) }),
  },
  "the last edge's cursor": {
    text: 'list(after: $at)',
    from: afterCursor,
    data: (rows) => ({ list: { edges: rows.map((node) => ({ cursor: cursorOf(node), node })) } }),
    next: (page) => ({ at: valueAt(page, ['list', 'edges', -1, 'cursor']) }),
  },
  "an app's own cursor, with the oldest row first": {
    text: 'messages(after: $at)',
    from: afterCursor,
    data: (rows, hasMore) => ({
      chat: { list: { cursor: cursorOf(rows.at(-1)), hasMore, messages: rows.toReversed() } },
    }),
    next: (page) => ({ at: valueAt(page, ['chat', 'list', 'cursor']) }),
  },
  'a key in a filter': {
    text: 'list(where: {n: {lt: $last}})',
    from: (ranks, { last }) => below(ranks, last),
    data: (nodes) => ({ list: { nodes } }),
    next: (_, shown) => ({ last: shown.at(-1) }),
  },
  'a filter in a variable': {
    text: 'list(where: $where)',
    from: (ranks, { where }) => below(ranks, valueAt(where, ['n', 'lt'])),
    data: (list) => ({ list }),
    next: (_, shown) => ({ where: { n: { lt: shown.at(-1) } } }),
  },
  'an offset': {
    text: 'list(offset: $from)',
    from: (ranks, { from = 0 }) => ranks.slice(Number(from)),
    data: (list) => ({ list }),
    next: (_, shown) => ({ from: shown.length }),
  },
};

const unreachable: Result = {
  errors: [{ message: 'offline', extensions: { code: 'NOT_SYNCED' } }],
  extensions: { source: 'device' },
};

const descending = (ranks: Iterable<number>) => [...ranks].sort((one, other) => other - one);
const range = (from: number, to: number) => Array.from({ length: from - to + 1 }, (_, at) => from - at);
const ranksIn = (data: unknown) =>
  descending(partsOf(data).flatMap(({ path, value }) => (path.at(-1) === 'n' ? Number(value) : [])));

/** A list with pages of three rows. */
function openList(kind: Kind, length: number) {
  const ranks = new Set(range(length, 1));
  /** If set, all pages but the first get this answer. */
  const line: { answer?: Result } = {};
  const watches = new Set<() => void>();
  const answer = (variables: Variables): Result => {
    if (line.answer && Object.keys(variables).length > 0) return line.answer;
    const rest = kind.from(descending(ranks), variables).map((n) => ({ id: `r${n}`, n }));
    return { data: kind.data(rest.slice(0, 3), rest.length > 3), extensions: { source: 'device' } };
  };
  const source: Source = {
    execute: async (_, variables) => answer(variables),
    watch(_, variables, listener) {
      const tell = () => listener(answer(variables));
      watches.add(tell);
      return () => watches.delete(tell);
    },
  };
  const request: Request = { document: kind.text, text: kind.text, variables: {}, options: {} };
  const query = new LiveQuery(request, (request) => new Page(source, request, () => {}));
  query.start(request);
  function shown(): number[] {
    do {
      for (const tell of watches) tell();
      query.follow();
    } while (!query.advance());
    return query.shown.flatMap(({ result }) => ranksIn(result.data));
  }
  /** @returns the list as the library merges it */
  function more(): number[] {
    const before = shown();
    const variables = kind.next(query.shown.at(-1)?.result.data, before);
    const end = query.load({ ...request, variables });
    for (const tell of watches) tell();
    end(true);
    return [...before, ...ranksIn(answer(variables).data)];
  }
  return { line, ranks, watches, shown, more };
}

describe.each(Object.entries(kinds))('pages by %s', (_, kind) => {
  it('keep their rows while new rows come, and go on from the last row', () => {
    const { ranks, shown, more } = openList(kind, 19);
    more();

    ranks.add(20).add(21);
    expect(shown()).toEqual(range(21, 14));
    expect(more()).toEqual(range(21, 11));
    for (const rank of range(40, 22)) ranks.add(rank);

    expect(shown()).toEqual(range(40, 11));
  });

  it('show no row twice after a removal, and drop the pages that they no longer need', () => {
    const { ranks, watches, shown, more } = openList(kind, 9);
    more();
    ranks.add(10);
    shown();

    for (const rank of [8, 4]) ranks.delete(rank);

    expect(shown()).toEqual([10, 9, 7, 6, 5, 3]);
    expect(watches.size).toBe(2);
  });

  it.each([undefined, { list: null }])('keep their rows while a page that has moved gets only %j', (data) => {
    const { line, ranks, shown, more } = openList(kind, 19);
    more();
    more();
    shown();

    line.answer = { ...unreachable, data };
    ranks.add(20);
    expect(shown()).toEqual(range(20, 11));
    for (const rank of [20, 19]) ranks.delete(rank);
    expect(shown()).toEqual(range(18, 11));
    line.answer = undefined;

    expect(shown()).toEqual(range(18, 10));
  });

  it('have no gap and lose no row under random changes', () => {
    const random = new Random(seed);
    for (let story = 0; story < scaled(20); story += 1) {
      const { ranks, shown, more } = openList(kind, 100);
      let before = more();
      for (let step = 1; step <= 20; step += 1) {
        const action = random.pick(['more', 'add', 'add', 'remove']);
        if (action === 'more') before = more();
        else if (action === 'add') ranks.add(random.pick(before) + 2 ** -step);
        else ranks.delete(random.pick(before));

        const after = shown();
        expect(before).toEqual(descending(new Set(before)));
        expect(after).toEqual(descending(ranks).slice(0, after.length));
        expect(after).toEqual(expect.arrayContaining(before.filter((rank) => ranks.has(rank))));
        before = after;
      }
    }
  });
});

it('a list that has reached its end shows new rows at that end', () => {
  const [kind] = Object.values(kinds);
  const { ranks, shown, more } = openList(kind ?? expect.fail(), 6);
  more();

  ranks.add(0);

  expect(shown()).toEqual(range(6, 0));
});

import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { queryLimits } from '../../common/limits/queries.ts';
import { turnLimits } from '../../common/limits/turns.ts';
import { Turns } from '../../replica/environment/turns.ts';
import { OperationTurns, PacedList } from '../../resolvers/operation-turns.ts';
import { scaled } from '../seed.ts';

/** Operations that complete a list each, as graphql-js does. A turn has time for a thousand items. */
function lists() {
  let completed = 0;
  const turns = new Turns({ elapsed: () => completed, next: setImmediate, milliseconds: 1_000 });
  const promised = { now: 0, most: 0 };
  const completeItem = (item: number) => {
    completed += 1;
    return item;
  };
  const completeLater = (item: Promise<number>) => {
    promised.now += 1;
    promised.most = Math.max(promised.most, promised.now);
    return item.then((come) => {
      promised.now -= 1;
      return completeItem(come);
    });
  };
  const completeAll = (items: Iterable<number | Promise<number>>) =>
    Promise.all(Array.from(items, (item) => (item instanceof Promise ? completeLater(item) : completeItem(item))));
  const listOf = (length: number) => new OperationTurns(turns).list(numbersBelow(length));
  const complete = (length: number) => {
    const items = listOf(length);
    return items instanceof Promise ? items.then(completeAll) : completeAll(items);
  };
  return { promised, listOf, complete, completeItem };
}

const numbersBelow = (length: number) => Array.from({ length }, (_, index) => index);

describe('long lists', () => {
  it('promise no more items together than the limit, and all come to their end', async () => {
    const lengths = fc.array(fc.integer({ min: 1_000, max: queryLimits.pageSize }), { minLength: 6, maxLength: 12 });
    await fc.assert(
      fc.property(lengths, async (lengths) => {
        const { promised, complete } = lists();
        const completed = await Promise.all(lengths.map(complete));
        expect(completed.map((items) => [items.length, items.every((item, index) => item === index)])).toEqual(
          lengths.map((length) => [length, true]),
        );
        // The last few items of a list are completed just after it has left.
        expect(promised.most).toBeLessThanOrEqual(turnLimits.promisedItems + 100);
      }),
      { numRuns: scaled(5) },
    );
  });

  it('let a shorter one pass', async () => {
    const { complete } = lists();
    const ended: number[] = [];
    const lengths = [...Array.from({ length: 5 }, () => queryLimits.pageSize), 2_000];
    await Promise.all(lengths.map((length) => complete(length).then(() => ended.push(length))));
    expect(ended).toEqual([...lengths].reverse());
  });

  it('do not wait for a list that nobody reads, because its operation has failed', async () => {
    const { listOf, complete } = lists();
    const begun = [complete(queryLimits.pageSize), complete(queryLimits.pageSize)];
    const unread = [listOf(queryLimits.pageSize), listOf(queryLimits.pageSize), listOf(queryLimits.pageSize)];
    expect(await complete(queryLimits.pageSize)).toHaveLength(queryLimits.pageSize);
    await Promise.all([...begun, ...unread]);
  });
});

describe('L65: a long list', () => {
  it('yields between the items that a plan completes, and keeps their order', async () => {
    const { listOf, completeItem } = lists();
    const list = await listOf(5_000);
    if (!(list instanceof PacedList)) throw new Error('a long list is paced');
    const completed: number[] = [];
    const ended = list.completeEach((item) => completed.push(completeItem(item)));
    expect(completed.length).toBeLessThan(1_100);
    await ended;
    expect(completed).toEqual(numbersBelow(5_000));
  });

  it('leaves no rejection unhandled while a promised item waits for its turn', async () => {
    const unhandled: unknown[] = [];
    const note = (reason: unknown) => unhandled.push(reason);
    process.on('unhandledRejection', note);
    const turns = new Turns({ elapsed: () => 0, next: setImmediate, milliseconds: 0 });
    const items = await new OperationTurns(turns).list([
      ...numbersBelow(300),
      Promise.reject(new Error('a custom resolver failed')),
    ]);
    const settled = await Promise.allSettled(items);
    process.off('unhandledRejection', note);
    expect([settled.at(-1)?.status, unhandled]).toEqual(['rejected', []]);
  });
});

import { GraphQLError } from 'graphql';
import { describe, expect, it } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
import { opened, received } from './counter.ts';
import { TestReader } from './test-reader.ts';

describe('equal subscriptions', () => {
  it('share one source, and one execution and serialisation of each event', () => {
    const { counter, open } = opened();
    const readers = Array.from({ length: 100 }, () => new TestReader());
    for (const reader of readers) open(reader);
    expect([counter.opened, counter.executed]).toEqual([1, 1]);
    counter.add();
    counter.add();
    expect(counter.executed).toBe(3);
    const payloads = readers.map(({ unread }) => unread.map(({ payload }) => payload));
    for (const each of payloads)
      for (const [index, payload] of each.entries()) expect(payload).toBe(payloads[0]?.[index]);
    for (const reader of readers)
      expect(received(reader)).toEqual([
        [0, 0, 1],
        [0, 1, 1],
        [1, 2, 1],
      ]);
  });

  it('share errors', () => {
    const { counter, open } = opened();
    let failures = 0;
    const execute = () => {
      failures += 1;
      return { errors: [new GraphQLError('broken')] };
    };
    const readers = [new TestReader(), new TestReader()];
    for (const reader of readers) open(reader, { execute });
    counter.add();
    expect(failures).toBe(2);
    for (const reader of readers) expect(received(reader)).toEqual([[{ message: 'broken' }], [{ message: 'broken' }]]);
  });

  it('share their first event only if they begin at the same version and with the same token', () => {
    const { counter, open } = opened();
    const begin = (after?: string) => {
      const reader = new TestReader();
      open(reader, after === undefined ? {} : { after });
      return received(reader);
    };
    counter.value = 5;
    expect([begin(), begin(), begin('3'), begin('3'), begin('4')]).toEqual(
      [0, 0, 3, 3, 4].map((from) => [[from, 5, 1]]),
    );
    expect(counter.executed).toBe(3);
    counter.value = 6;
    expect(begin()).toEqual([[0, 6, 1]]);
  });

  it('keep a first event for longer than a turn only if there are other subscribers', async () => {
    const { counter, open } = opened();
    for (const executed of [1, 2, 2, 2]) {
      open(new TestReader());
      await Promise.resolve();
      expect(counter.executed).toBe(executed);
    }
  });

  it('do not share anything with different ones', () => {
    const { counter, open, subscriptions } = opened();
    for (const key of ['one', 'two', 'two']) open(new TestReader(), { key });
    expect(subscriptions.size).toEqual({ subscriptions: 3, topics: 2 });
    expect(counter.opened).toBe(2);
  });

  it('a late subscriber gets a first event of its own, and then all others', () => {
    const { counter, open } = opened();
    const [early, late] = [new TestReader(), new TestReader()];
    open(early);
    counter.add();
    open(late);
    counter.add();
    expect(received(early)).toEqual([
      [0, 0, 1],
      [0, 1, 1],
      [1, 2, 1],
    ]);
    expect(received(late)).toEqual([
      [0, 1, 1],
      [1, 2, 1],
    ]);
  });

  it('release their source once, when the last of them leaves, even if it leaves twice', async () => {
    const { counter, open, subscriptions, changes } = opened();
    const [one, other] = [open(new TestReader()), open(new TestReader())];
    await one.return();
    expect(counter.released).toBe(0);
    await other.return();
    await other.return();
    expect([counter.released, counter.isOpen]).toEqual([1, false]);
    expect(subscriptions.size).toEqual({ subscriptions: 0, topics: 0 });
    expect(changes).toEqual([1, 1, -1, -1]);
  });

  it('get no events after they have left, even if some were waiting', async () => {
    const { counter, open } = opened();
    const reader = new TestReader({ unsentBytes: 1 });
    const subscription = open(reader);
    counter.add();
    await subscription.return();
    expect(received(reader)).toEqual([[0, 0, 1]]);
    counter.add();
    expect(received(reader)).toEqual([]);
  });

  it('end with their source, after all events that are due', () => {
    const { counter, open, subscriptions } = opened();
    const [quick, slow] = [new TestReader(), new TestReader({ unsentBytes: 1 })];
    for (const reader of [quick, slow]) open(reader);
    counter.add(2);
    counter.end(new GraphQLError('over'));
    expect(subscriptions.size).toEqual({ subscriptions: 1, topics: 0 });
    expect([String(quick.error), slow.error]).toEqual(['over', undefined]);
    expect(received(quick)).toEqual([
      [0, 0, 1],
      [0, 2, 1],
    ]);
    expect(received(slow)).toEqual([
      [0, 0, 1],
      [0, 2, 1],
    ]);
    expect(String(slow.error)).toBe('over');
    expect(subscriptions.size.subscriptions).toBe(0);
  });

  it('are refused beyond the maximum number, or with queries that are too long', () => {
    const { open, subscriptions } = opened(2);
    const { connection } = new TestReader();
    subscriptions.check(3, connection);
    const first = open(new TestReader());
    open(new TestReader());
    const refused = expect.objectContaining({ code: 'TOO_MANY_SUBSCRIPTIONS' });
    expect(() => subscriptions.check(3, connection)).toThrow(refused);
    first.leave();
    subscriptions.check(3, connection);
    expect(() => subscriptions.check(socketLimits.subscriptionCharacters + 1, connection)).toThrow(
      expect.objectContaining({ code: 'BAD_USER_INPUT' }),
    );
  });

  it('are refused to a client that has reached its share', () => {
    const { open, subscriptions } = opened(8);
    const readerOf = (client: string) => {
      const reader = new TestReader();
      reader.connection.client = client;
      return reader;
    };
    const ada = readerOf('ada');
    const [first] = [open(ada), open(readerOf('ada'))];
    const refused = expect.objectContaining({ code: 'TOO_MANY_SUBSCRIPTIONS' });
    expect(() => subscriptions.check(3, ada.connection)).toThrow(refused);
    subscriptions.check(3, readerOf('ben').connection);
    first.leave();
    subscriptions.check(3, ada.connection);
  });
});

import * as fc from 'fast-check';
import { describe, expect, it, vi } from 'vitest';
import { socketLimits } from '../../../common/limits/sockets.ts';
import type { Result } from '../../../server/operation/result.ts';
import type { Subscription } from '../../../server/subscriptions/subscription.ts';
import { scaled } from '../../seed.ts';
import { opened, received } from './counter.ts';
import { TestReader } from './test-reader.ts';

describe('a connection', () => {
  it('L32: keeps the order of events if executions await, also across its subscriptions', async () => {
    const { counter, open } = opened();
    const pending: (() => void)[] = [];
    const slowly = (event: unknown) =>
      new Promise<Result>((resolve) => pending.push(() => resolve({ data: { event } })));
    const reader = new TestReader();
    open(reader, { key: 'slow', execute: slowly });
    open(reader, { key: 'quick' });
    counter.add();
    counter.add();
    expect(reader.unread).toEqual([]);
    // The last execution finishes first.
    while (pending.length > 0) {
      pending.pop()?.();
      await new Promise(setImmediate);
    }
    expect(received(reader)).toEqual([
      [0, 0, 1],
      [0, 0, 1],
      [0, 1, 1],
      [0, 1, 1],
      [1, 2, 1],
      [1, 2, 1],
    ]);
  });

  it('L33: whose client does not read sends nothing, and later one event for all that it missed, with their number', () => {
    const { counter, open } = opened();
    const [slow, other] = [new TestReader({ unsentBytes: 1 }), new TestReader()];
    for (const key of ['a', 'b']) open(slow, { key });
    open(other, { key: 'a' });
    for (let step = 0; step < 500; step += 1) counter.add();
    expect(slow.unread).toHaveLength(1);
    expect(other.unread).toHaveLength(501);
    expect(received(slow)).toEqual([
      [0, 0, 1],
      // The second subscription had not received its first event yet.
      [0, 500, 1],
      [0, 500, 500],
    ]);
    counter.add();
    expect(received(slow)).toEqual([
      [500, 501, 1],
      [500, 501, 1],
    ]);
  });

  it('L33: does not report changes that were undone while its client did not read', () => {
    const { counter, open } = opened();
    const slow = new TestReader({ unsentBytes: 1 });
    open(slow);
    counter.add(3);
    counter.add(-3);
    expect(received(slow)).toEqual([[0, 0, 1]]);
    counter.add();
    expect(received(slow)).toEqual([[0, 1, 1]]);
  });

  it('L33: shares merged events with connections that missed the same', () => {
    const { counter, open } = opened();
    const slow = Array.from({ length: 20 }, () => new TestReader({ unsentBytes: 1 }));
    for (const reader of slow) open(reader);
    counter.add();
    counter.add();
    for (const reader of slow)
      expect(received(reader)).toEqual([
        [0, 0, 1],
        [0, 2, 2],
      ]);
    expect(counter.executed).toBe(2);
  });

  it('L32, L33: loses nothing and keeps the order while subscriptions come and go, and its client reads or not', async () => {
    const steps = fc.array(
      fc.oneof(
        { weight: 4, arbitrary: fc.constant('add' as const) },
        fc.constant('read' as const),
        fc.constant('open' as const),
        fc.constant('leave' as const),
      ),
      { maxLength: 60 },
    );
    await fc.assert(
      fc.property(steps, fc.integer({ min: 1, max: 400 }), (script, unsentBytes) => {
        const { counter, open } = opened();
        const reader = new TestReader({ unsentBytes });
        const subscriptions = new Map<string, Subscription>();
        const shown = new Map<string, number>();
        let newest = 0;
        const take = (): boolean => {
          const read = reader.read();
          if (read === undefined) return false;
          const { id, from, to } = JSON.parse(JSON.stringify(read.answer)).data.event;
          // A connection never shows an older state again, and each subscription continues where its last event ended.
          expect(to).toBeGreaterThanOrEqual(newest);
          expect(from).toBe(shown.get(id) ?? 0);
          newest = to;
          shown.set(id, to);
          return true;
        };
        const begin = (id: string) => {
          const execute = (event: unknown) => ({ data: { event: { id, ...Object(event) } } });
          subscriptions.set(id, open(reader, { key: id, execute }));
        };
        const leave = () => {
          const [first] = subscriptions;
          if (first === undefined) return;
          first[1].leave();
          subscriptions.delete(first[0]);
        };
        for (const [index, step] of script.entries()) {
          if (step === 'add') counter.add();
          else if (step === 'read') take();
          else if (step === 'open') begin(String(index));
          else leave();
        }
        while (take());
        for (const id of subscriptions.keys()) expect(shown.get(id)).toBe(counter.value);
      }),
      { numRuns: scaled(500) },
    );
  });

  it('queues a limited number of events that cannot be merged, and then ends their subscription with an error', () => {
    const { counter, open } = opened();
    const reader = new TestReader({ unsentBytes: 1 });
    open(reader, { key: 'unmerged', source: counter.unmerged() });
    open(reader, { key: 'merged' });
    for (let step = 0; step < socketLimits.unreadTransactions + 50; step += 1) counter.add();
    const all = received(reader);
    expect(String(reader.error)).toContain(`too slow after ${socketLimits.unreadTransactions}`);
    expect(all).toHaveLength(socketLimits.unreadTransactions + 2);
    expect(all.at(-1)).toEqual([0, counter.value, counter.value]);
  });

  it('is closed if more is unsent than the limit, but not if its client reads slowly', () => {
    let now = 0;
    const { counter, open } = opened();
    const slow = new TestReader({ unsentBytes: 1, unreadMilliseconds: 1_000 }, () => now);
    open(slow);
    for (; now < 10_000; now += 500) {
      counter.add();
      slow.read();
    }
    expect(slow.wasClosed).toBe(false);
    slow.unsentBytes = socketLimits.socketUnsentBytes + 1;
    counter.add();
    expect(slow.wasClosed).toBe(true);
  });

  it('is not closed while its client takes parts of a large event now and then, however long that lasts', () => {
    let now = 0;
    const { counter, open } = opened();
    const slow = new TestReader({ unsentBytes: 1, unreadMilliseconds: 1_000 }, () => now);
    open(slow);
    slow.unsentBytes = 30_000_000;
    for (; slow.unsentBytes > 100_000; now += 900) {
      counter.add();
      slow.connection.look();
      slow.unsentBytes -= 100_000;
      slow.takenBytes += 100_000;
    }
    expect(slow.wasClosed).toBe(false);
    slow.connection.look();
    now += 10_000;
    slow.connection.look();
    expect(slow.wasClosed).toBe(true);
  });

  it('is closed if its client takes nothing, even if there are no new events', () => {
    let now = 0;
    const slow = new TestReader({ unreadMilliseconds: 1_000 }, () => now);
    slow.unsentBytes = socketLimits.socketUnsentBytes;
    slow.connection.look();
    now = 1_000 + (socketLimits.takenAtOnceBytes * 1_000) / socketLimits.slowestBytesPerSecond;
    slow.connection.look();
    expect(slow.wasClosed).toBe(false);
    now += 1;
    slow.connection.look();
    expect(slow.wasClosed).toBe(true);
  });

  it('is closed if its client takes nothing for too long, and others do not notice', () => {
    let now = 0;
    const { counter, open } = opened();
    const slow = new TestReader({ unsentBytes: 1, unreadMilliseconds: 1_000 }, () => now);
    const other = new TestReader();
    open(slow);
    open(other);
    counter.add();
    now = 900;
    counter.add();
    expect(slow.wasClosed).toBe(false);
    now = 1_200;
    counter.add();
    expect([slow.wasClosed, other.wasClosed]).toEqual([true, false]);
    expect(other.unread).toHaveLength(4);
  });
});

it.each([
  ['merges later events on an overloaded server', true, [1, 1, 50]],
  ['sends each event on a calm server', false, Array.from({ length: 52 }, () => 1)],
])('behind a slow execution, a connection %s', async (_, isOverloaded, merged) => {
  const { counter, subscriptions, open } = opened();
  vi.spyOn(subscriptions, 'isOverloaded', 'get').mockReturnValue(isOverloaded);
  let now = 0;
  const reader = new TestReader({}, () => now);
  let free = () => {};
  const isFree = new Promise<void>((resolve) => {
    free = resolve;
  });
  open(reader, { execute: (event) => isFree.then(() => ({ data: { event } })) });

  counter.add();
  now += socketLimits.queuedMilliseconds;
  for (let n = 0; n < 50; n += 1) counter.add();
  free();
  await new Promise(setImmediate);

  expect(received(reader)).toEqual(merged.map((count) => [expect.any(Number), expect.any(Number), count]));
});

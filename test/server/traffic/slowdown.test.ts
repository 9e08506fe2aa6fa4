import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { rateLimits } from '../../../common/limits/rates.ts';
import { Slowdown } from '../../../server/traffic/slowdown.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

const refusedAgo = { ada: 0.5, adam: 0, ben: 1, cleo: Number.POSITIVE_INFINITY } as const;
const openSlowdown = () =>
  new Slowdown({ secondsSinceRefusal: (client) => Reflect.get(refusedAgo, client) ?? Number.POSITIVE_INFINITY });

it('lets a client wait that was refused in the last second, and no other', async () => {
  const slowdown = openSlowdown();
  const slowed = slowdown.before('ada');
  expect([slowdown.before('ben'), slowdown.before('cleo'), slowdown.before(undefined)]).toEqual([
    undefined,
    undefined,
    undefined,
  ]);
  expect(slowed).toBeInstanceOf(Promise);
  await vi.advanceTimersByTimeAsync(rateLimits.slowdownMilliseconds);
  await slowed;
});

it('lets the requests of a client go on one after the other, and all of them in the end', async () => {
  const slowdown = openSlowdown();
  const passed: string[] = [];
  const send = (client: string) => void slowdown.before(client)?.then(() => passed.push(client));
  for (let request = 0; request < 100; request += 1) send('ada');
  send('adam');
  await vi.advanceTimersByTimeAsync(2 * rateLimits.slowdownMilliseconds);
  expect(passed).toEqual(['ada', 'adam', 'ada']);
  await vi.advanceTimersByTimeAsync(rateLimits.longestSlowdownMilliseconds);
  expect(passed).toHaveLength(101);
  send('ada');
  await vi.advanceTimersByTimeAsync(rateLimits.slowdownMilliseconds);
  expect(passed).toHaveLength(102);
});

it('lets requests go on together that came at different times', async () => {
  const slowdown = openSlowdown();
  const first = slowdown.before('ada')?.then(Date.now);
  await vi.advanceTimersByTimeAsync(rateLimits.slowdownMilliseconds / 2);
  const second = slowdown.before('adam')?.then(Date.now);
  await vi.runAllTimersAsync();
  expect([await first, await second]).toEqual([Date.now(), Date.now()]);
});

it('keeps a limited number of requests waiting', async () => {
  const slowdown = openSlowdown();
  for (let request = 0; request < rateLimits.slowedRequests; request += 1) expect(slowdown.before('ada')).toBeDefined();
  expect(slowdown.before('ada')).toBeUndefined();
  await vi.advanceTimersByTimeAsync(rateLimits.slowdownMilliseconds);
  expect(slowdown.before('ada')).toBeDefined();
});

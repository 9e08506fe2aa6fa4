import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { Lock } from '../../../../clients/connection/lock.ts';
import { Retry, type RetryOptions } from '../../../../clients/connection/retry.ts';
import { ignore } from '../../../../common/ignore.ts';

beforeEach(() => void vi.useFakeTimers({ now: 0 }));
afterEach(() => void vi.useRealTimers());

describe('Lock', () => {
  const after = (milliseconds: number) => new Promise((resolve) => setTimeout(resolve, milliseconds));

  test('runs tasks one at a time, in the order of their calls, and gives each caller its result', async () => {
    const lock = new Lock();
    const results = [30, 20, 10].map((duration) =>
      lock.run(async () => {
        const start = Date.now();
        await after(duration);
        return [start, Date.now()];
      }),
    );
    await vi.runAllTimersAsync();
    expect(await Promise.all(results)).toEqual([
      [0, 30],
      [30, 50],
      [50, 60],
    ]);
  });

  test('never starts a task within the call', async () => {
    const task = vi.fn();
    const done = new Lock().run(task);
    expect(task).not.toHaveBeenCalled();
    await done;
    expect(task).toHaveBeenCalledExactlyOnceWith(undefined);
  });

  test('rejects only the call whose task throws or rejects', async () => {
    const lock = new Lock();
    const thrown = lock.run(() => {
      throw new Error('thrown');
    });
    const rejected = lock.run(() => Promise.reject(new Error('rejected')));
    await expect(lock.settled()).resolves.toBeUndefined();
    await expect(thrown).rejects.toThrow('thrown');
    await expect(rejected).rejects.toThrow('rejected');
    expect(await lock.run(() => 'later')).toBe('later');
  });

  test('settled waits for the earlier tasks, but not for later ones', async () => {
    const lock = new Lock();
    void lock.run(() => after(10));
    const settledAt = lock.settled().then(() => Date.now());
    void lock.run(() => after(10));
    await vi.runAllTimersAsync();
    expect(await settledAt).toBe(10);
  });
});

describe('Retry', () => {
  /** Each attempt fails. */
  function failing(options: RetryOptions) {
    const attemptTimes: number[] = [];
    const retry = new Retry(() => {
      attemptTimes.push(Date.now());
      retry.schedule();
    }, options);
    retry.schedule();
    return { retry, attemptTimes };
  }

  test('keeps one delay by default', () => {
    const { attemptTimes } = failing({ firstMilliseconds: 10 });
    vi.advanceTimersByTime(30);
    expect(attemptTimes).toEqual([10, 20, 30]);
  });

  test('doubles the delay up to the longest one, and keeps that after thousands of failures', () => {
    const { attemptTimes } = failing({ firstMilliseconds: 10, longestMilliseconds: 50 });
    vi.advanceTimersByTime(100_020);
    expect(attemptTimes.slice(0, 5)).toEqual([10, 30, 70, 120, 170]);
    expect(attemptTimes.slice(-2)).toEqual([99_970, 100_020]);
  });

  test('neither repeats nor postpones a pending attempt', () => {
    const attempt = vi.fn();
    const retry = new Retry(attempt, { firstMilliseconds: 10 });
    retry.schedule();
    vi.advanceTimersByTime(9);
    retry.schedule();
    expect(retry.isPending).toBe(true);
    vi.advanceTimersByTime(1);
    expect(retry.isPending).toBe(false);
    vi.runAllTimers();
    expect(attempt).toHaveBeenCalledOnce();
  });

  test('cancel drops the pending attempt, and returns to the first delay', () => {
    const { retry, attemptTimes } = failing({ firstMilliseconds: 10, longestMilliseconds: 1_000 });
    vi.advanceTimersByTime(30);
    retry.cancel();
    vi.advanceTimersByTime(970);
    retry.schedule();
    vi.advanceTimersByTime(10);
    expect(attemptTimes).toEqual([10, 30, 1_010]);
  });

  test('makes no attempt once its signal has aborted', () => {
    const ended = new AbortController();
    const { retry, attemptTimes } = failing({ firstMilliseconds: 10, signal: ended.signal });
    ended.abort();
    retry.schedule();
    vi.advanceTimersByTime(100);
    expect(attemptTimes).toEqual([]);
  });

  test('does not keep Node running', () => {
    const started = vi.spyOn(globalThis, 'setTimeout');
    new Retry(ignore, { firstMilliseconds: 10 }).schedule();
    expect(started.mock.results.map(({ value }) => value.hasRef())).toEqual([false]);
    started.mockRestore();
  });
});

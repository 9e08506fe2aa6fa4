import { afterEach, beforeEach, expect, it, vi } from 'vitest';
import { Rounds } from '../../../server/traffic/rounds.ts';

beforeEach(() => void vi.useFakeTimers());
afterEach(() => void vi.useRealTimers());

it('looks at each member once in a round, at few of them at a time, and at none that has left', () => {
  const looks = new Map<number, number[]>();
  using rounds = new Rounds<number>(3_000, (member) => looks.set(member, [...(looks.get(member) ?? []), Date.now()]));
  for (let member = 0; member <= 300; member += 1) rounds.add(member);
  rounds.delete(7);

  vi.advanceTimersByTime(6_000);

  expect([looks.size, looks.has(7)]).toEqual([300, false]);
  expect(new Set([...looks.values()].map(([first = 0, ...later]) => later.map((at) => at - first).join()))).toEqual(
    new Set(['3000']),
  );
  const times = [...looks.values()].flat();
  expect(Math.max(...times.map((time) => times.filter((other) => other === time).length))).toBe(11);
});

import { expect, it } from 'vitest';
import { seed } from '../seed.ts';
import { allowAnswer, allowLoggedError } from '../servers/failure-guard.ts';
import { runChaos } from './chaos.ts';

it('keeps every answered write, every counter and every live query through half a minute of faults', async () => {
  allowAnswer(503, '/');
  // Some faults roll Redis back (C11). The audit allows a void ticket only within such a fault.
  allowLoggedError('the log was rolled back, and the conditions of these transactions fail');
  const schedule: string[] = [];
  const report = await runChaos({ seed, minutes: 0.4, print: (line) => schedule.push(line) });
  expect(report.problems, schedule.join('\n')).toEqual([]);
  expect(report.lost.size).toBe(0);
  expect(report.faults.size).toBeGreaterThan(0);
  expect(report.outcomes.answered).toBeGreaterThan(0);
  expect(report.desks.tickets).toBeGreaterThan(0);
  expect(report.edits).toBeGreaterThan(0);
  expect(report.webhook?.events).toBeGreaterThan(0);
  expect(report.events).toBeGreaterThan(0);
}, 360_000);

/** The time of clients, on a virtual clock. */
import { expect, it } from 'vitest';
import { rateLimits } from '../../../common/limits/rates.ts';
import { turnLimits } from '../../../common/limits/turns.ts';
import { type Steps, Turns } from '../../../replica/environment/turns.ts';
import { clientBudgets } from '../../../server/budgets.ts';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { Spending } from '../../../server/execution/spending.ts';
import { ManualTimers } from '../../replica/sync/inside.ts';
import { there } from '../../servers/there.ts';

const [ada, ben] = [{ client: 'ada' }, { client: 'ben' }];
const refusal = (retryAfterSeconds: number) => expect.objectContaining({ code: 'RATE_LIMITED', retryAfterSeconds });

function openSpending(settings = {}) {
  const timers = new ManualTimers();
  const clock = { processorTime: 0 };
  const elapsed = () => timers.now();
  const terms = readConfiguration(settings, 'a', '/srv');
  const { costs, time } = clientBudgets(terms, undefined, { elapsed, timers }, () => undefined);
  const spending = new Spending({ budget: costs, time, elapsed, processorTime: () => clock.processorTime });
  const nextTurn: (() => void)[] = [];
  const turns = new Turns({ elapsed, next: (call) => nextTurn.push(call), milliseconds: turnLimits.turnMilliseconds });
  const compute = (milliseconds: number) => {
    clock.processorTime += milliseconds;
    timers.advance(milliseconds);
  };
  /** An operation that takes a single turn: it computes, and then waits for a processor. */
  const run = (who: typeof ada, computed: number, waited = 0) => {
    spending.checkTime(who);
    const meter = there(spending.meter(who), 'the meter of a client with limits');
    const begun = meter.begin();
    compute(computed);
    timers.advance(waited);
    meter.took(begun);
  };
  function* steps(milliseconds: number): Steps<void> {
    for (let left = milliseconds; left > 0; left -= 5) {
      compute(5);
      yield;
    }
  }
  /** An operation that takes many turns. */
  const scan = (who: typeof ada, milliseconds: number) => {
    spending.checkTime(who);
    const state = { isDone: false };
    void turns.runLater(steps(milliseconds), spending.meter(who)).then(() => {
      state.isDone = true;
    });
    return state;
  };
  /** Runs the event loop. */
  const pass = async (milliseconds: number) => {
    for (const end = timers.now() + milliseconds; timers.now() < end;) {
      for (let hop = 0; hop < 4; hop += 1) await undefined;
      const calls = nextTurn.splice(0);
      if (calls.length === 0) timers.advance(10);
      for (const call of calls) call();
    }
  };
  return { clock, run, scan, pass };
}

it('three tabs that each load a screen ten times in a row never wait, even if each load takes 300 ms', async () => {
  const { scan, pass } = openSpending();
  const loads = Array.from({ length: 30 }, () => scan(ada, 300));
  await pass(30 * 300 + 100);
  expect(loads.filter(({ isDone }) => !isDone)).toEqual([]);
});

it.each([
  { scans: 1, settings: {}, share: 0.1 },
  { scans: 50, settings: {}, share: 0.1 },
  { scans: 1, settings: { CLIENT_MILLISECONDS_PER_MINUTE: '30000' }, share: 0.5 },
  // 6,000 of the cheapest operations, of a millisecond each.
  { scans: 1, settings: { CLIENT_COST_PER_MINUTE: '60000' }, share: 0.1 },
  { scans: 1, settings: { CLIENT_COST_PER_MINUTE: '100' }, share: 1 / 60 },
])('$scans endless scans with the settings $settings get a share of $share', async ({ scans, settings, share }) => {
  const { clock, scan, pass } = openSpending(settings);
  for (let count = 0; count < scans; count += 1) scan(ada, Number.POSITIVE_INFINITY);
  await pass(25_000);
  const before = clock.processorTime;
  await pass(60_000);
  expect((clock.processorTime - before) / 60_000).toBeCloseTo(share, 2);
});

it('beside its endless scan, a client runs short operations at once and longer ones slowly', async () => {
  const { run, scan, pass } = openSpending();
  scan(ada, Number.POSITIVE_INFINITY);
  await pass(20_000);

  for (let count = 0; count < 100; count += 1) run(ada, 1);
  const [own, other] = [scan(ada, 50), scan(ben, 50)];
  await pass(100);
  expect([own.isDone, other.isDone]).toEqual([false, true]);
  await pass(2_500);
  expect(own.isDone).toBe(true);
});

it('a client is refused for five seconds at most, however long one turn of its operation took', async () => {
  const { run, pass } = openSpending();
  run(ada, 60_000);
  expect(() => run(ada, 1)).toThrow(refusal(5));
  expect(() => run(ben, 1)).not.toThrow();
  await pass(5_010);
  expect(() => run(ada, 1)).not.toThrow();
});

it('a client that sends short operations without a pause is refused', () => {
  const { clock, run } = openSpending();
  expect(() => {
    while (clock.processorTime < 60_000) run(ada, 0.9);
  }).toThrow(refusal(1));
  // The reserve and the debt, and a tenth of the time that they took.
  expect(clock.processorTime).toBeCloseTo(10_500 / 0.9, -1);
});

it('a client is refused while too many of its operations wait', async () => {
  const { run, scan, pass } = openSpending();
  run(ada, rateLimits.clientReserveMilliseconds + 400);
  for (let count = 0; count < rateLimits.clientWaitingOperations; count += 1) scan(ada, 5);
  await pass(100);
  expect(() => run(ada, 1)).toThrow(refusal(1));
  await pass(5_000);
  expect(() => run(ada, 1)).not.toThrow();
});

it('a client does not pay for the time in which the process waits for a processor', () => {
  const { run } = openSpending();
  run(ada, 0.5, 60_000);
  expect(() => run(ada, 1)).not.toThrow();
});

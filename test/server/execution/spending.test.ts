import { expect, it } from 'vitest';
import { anonymous } from '../../../access/principal.ts';
import { Spending } from '../../../server/execution/spending.ts';
import { ClientBudget } from '../../../server/traffic/client-budget.ts';
import { clientOf } from '../../../server/traffic/clients.ts';
import { there } from '../../servers/there.ts';

const principal = { ...anonymous, subject: 'ada' };
const ada = clientOf(principal, undefined);
const request = { principal, client: ada, query: '', mayWrite: true };

function openSpending() {
  const clock = { elapsed: 0, processorTime: 0 };
  const elapsed = () => clock.elapsed;
  const budget = new ClientBudget({
    rule: 'a client may use 1000 a minute',
    maximum: 1_000,
    burst: 1_000,
    seconds: 60,
    elapsed,
    report: undefined,
    refused: () => undefined,
  });
  const spending = new Spending({ budget, elapsed, processorTime: () => clock.processorTime });
  /** Runs an operation that computes for some milliseconds, and then waits for a processor. */
  const run = (computed: number, waited: number) => {
    const meter = there(spending.meter(request), 'the meter of a client with limits');
    const begun = meter.begin();
    clock.processorTime += computed;
    clock.elapsed += computed + waited;
    meter.took(begun);
  };
  return { budget, run };
}

it('a client pays for the time that its operation computes, from a millisecond on', () => {
  const { budget, run } = openSpending();
  run(500, 0);
  for (let time = 0; time < 100; time += 1) run(0.9, 0);
  budget.spend(ada, 1_000);

  const other = openSpending();
  other.run(500, 0);
  other.run(4.5, 0);
  expect(() => other.budget.spend(ada, 201)).toThrow(expect.objectContaining({ code: 'RATE_LIMITED' }));
  other.budget.spend(ada, 200);
});

it('a client does not pay for the first half second of each minute, which cold code and garbage collections may take', () => {
  const { budget, run } = openSpending();
  for (let minute = 0; minute < 2; minute += 1) {
    for (let time = 0; time < 20; time += 1) run(25, 0);
    budget.spend(ada, 1);
    run(10, 0);
    expect(() => budget.spend(ada, 1)).toThrow(expect.objectContaining({ code: 'RATE_LIMITED' }));
    run(0, 60_000);
  }
});

it('a client that has used a tenth of its budget pays for all time', () => {
  const { budget, run } = openSpending();
  budget.spend(ada, 100);
  run(10, 0);
  expect(() => budget.spend(ada, 1)).toThrow(expect.objectContaining({ code: 'RATE_LIMITED' }));
});

it('a client does not pay for the time in which the process waits for a processor', () => {
  const { budget, run } = openSpending();
  run(0.5, 1_000);
  expect(() => budget.spend(ada, 1_000)).not.toThrow();
});

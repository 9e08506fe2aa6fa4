/** Wires the budgets of clients: the cost of their operations, their time, and their uploads. */
import { rateLimits } from '../common/limits/rates.ts';
import type { Timers } from '../replica/environment/timers.ts';
import type { Usage } from '../replica/store/store.ts';
import type { Configuration } from './config/configuration.ts';
import { ClientBudget, type ClientBudgetOptions } from './traffic/client-budget.ts';
import { ClientTime } from './traffic/client-time.ts';

type Terms = Pick<ClientBudgetOptions, 'maximum' | 'burst' | 'seconds' | 'rule'>;

/** @param limited called with the name of the budget for each refusal */
export function clientBudgets(
  {
    clientCostPerMinute: cost,
    clientMillisecondsPerMinute: milliseconds,
    clientUploadBytesPerDay: bytes,
  }: Pick<Configuration, 'clientCostPerMinute' | 'clientMillisecondsPerMinute' | 'clientUploadBytesPerDay'>,
  usage: Usage | undefined,
  { elapsed, timers }: { readonly elapsed: () => number; readonly timers: Pick<Timers, 'after'> },
  limited: (name: string) => void,
): { readonly costs: ClientBudget; readonly time: ClientTime; readonly uploads: ClientBudget } {
  const budgetOf = (name: string, terms: Terms) =>
    new ClientBudget({
      ...terms,
      elapsed,
      report: usage && ((client, amount) => usage.add(name, client, amount, terms.seconds)),
      refused: () => limited(name),
    });
  const burst = Math.floor(cost * rateLimits.clientCostBurst);
  const costRule = `the operations of one client may cost ${cost} a minute, and ${burst} at once`;
  const uploadRule = `one client may upload ${bytes} bytes a day`;
  return {
    time: new ClientTime({ share: milliseconds / 60_000, elapsed, timers }),
    costs: budgetOf('cost', { maximum: cost, burst, seconds: 60, rule: costRule }),
    uploads: budgetOf('uploads', { maximum: bytes, burst: bytes, seconds: 86_400, rule: uploadRule }),
  };
}

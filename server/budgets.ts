/** Wires the budgets of clients: what their operations may cost, and how much they may upload. */
import { limits } from '../common/limits.ts';
import type { Usage } from '../replica/store/store.ts';
import type { Configuration } from './config/configuration.ts';
import { ClientBudget, type ClientBudgetOptions } from './traffic/client-budget.ts';

type Terms = Pick<ClientBudgetOptions, 'maximum' | 'burst' | 'seconds' | 'rule'>;

/** @param limited called with the name of the budget for each refusal */
export function clientBudgets(
  { clientCostPerMinute: cost, clientUploadBytesPerDay: bytes }: Configuration,
  usage: Usage | undefined,
  elapsed: () => number,
  limited: (name: string) => void,
): { readonly costs: ClientBudget; readonly uploads: ClientBudget } {
  const budgetOf = (name: string, terms: Terms) =>
    new ClientBudget({
      ...terms,
      elapsed,
      report: usage && ((client, amount) => usage.add(name, client, amount, terms.seconds)),
      refused: () => limited(name),
    });
  const burst = Math.floor(cost * limits.clientCostBurst);
  const costRule = `the operations of one client may cost ${cost} a minute, and ${burst} at once`;
  const uploadRule = `one client may upload ${bytes} bytes a day`;
  return {
    costs: budgetOf('cost', { maximum: cost, burst, seconds: 60, rule: costRule }),
    uploads: budgetOf('uploads', { maximum: bytes, burst: bytes, seconds: 86_400, rule: uploadRule }),
  };
}

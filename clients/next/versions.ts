/** The causality token of a result. */
import { valueAt } from '../libraries/data.ts';

export function tokenOf(result: unknown): string | undefined {
  const token = valueAt(result, ['extensions', 'causality', 'token']);
  return typeof token === 'string' ? token : undefined;
}

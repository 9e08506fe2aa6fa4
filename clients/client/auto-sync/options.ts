/** Checks the option `autoSync`. */
import { autoSyncLimits } from '../../../common/limits/devices.ts';
import { badInput } from '../../connection/request-error.ts';

export interface Budget {
  readonly bytes: number;
  readonly queries: number;
}

/** @returns undefined if the option is off @throws {RequestError} */
export function checkedBudget(option: NonNullable<unknown>): Budget | undefined {
  const budget = { bytes: autoSyncLimits.bytes, queries: autoSyncLimits.queries };
  if (option === false) return undefined;
  if (option === true) return budget;
  if (typeof option !== 'object')
    throw badInput('autoSync: pass true, false, or a budget such as { bytes: 20_000_000 }');
  for (const [name, value] of Object.entries(option)) {
    if (name !== 'bytes' && name !== 'queries') throw badInput(`autoSync.${name}: a budget has only bytes and queries`);
    if (value === undefined) continue;
    if (!Number.isFinite(value) || value < 1) throw badInput(`autoSync.${name}: pass a number of at least 1`);
    Object.assign(budget, { [name]: Math.floor(value) });
  }
  return budget;
}

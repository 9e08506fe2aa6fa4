/** Checks the options that both `createClient` and single calls take. */
import { badInput } from '../../connection/request-error.ts';
import type { WaitFor } from './types.ts';

/** @throws {RequestError} */
export function checkedFlag(name: string, given: unknown): boolean | undefined {
  if (given == null || typeof given === 'boolean') return given ?? undefined;
  throw badInput(`${name}: pass true or false`);
}

/** @throws {RequestError} */
export function checkedWaitFor(given: unknown): WaitFor | undefined {
  if (given == null || given === 'device' || given === 'server') return given ?? undefined;
  throw badInput("waitFor: pass 'device' or 'server'");
}

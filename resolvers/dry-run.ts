import { BadUserInputError } from '../common/errors.ts';
import type { Context } from './context.ts';

/** Refuses a dry run of a mutation whose effect lies outside its transaction. @throws {BadUserInputError} */
export function checkNoDryRun({ isDryRun }: Context, field: string): void {
  if (isDryRun) throw new BadUserInputError('extensions.dryRun', `${field} takes effect at once, and cannot be tried`);
}

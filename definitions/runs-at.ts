/** The linked sites that run a sink or a schedule. They usually share one file of definitions. */
import { DefinitionError } from '../common/errors.ts';

const choices = ['hub', 'spokes', 'everywhere'] as const;

/** A site without links counts as a hub. */
export type RunsAt = (typeof choices)[number];

/** @throws {DefinitionError} */
export function checkRunsAt(given: unknown, usual: RunsAt): RunsAt {
  const choice = given === undefined ? usual : choices.find((one) => one === given);
  if (choice === undefined) throw new DefinitionError("runsAt must be 'hub', 'spokes' or 'everywhere'");
  return choice;
}

export const runsHere = ({ runsAt }: { readonly runsAt: RunsAt }, isSpoke: boolean): boolean =>
  runsAt === 'everywhere' || (runsAt === 'spokes') === isSpoke;

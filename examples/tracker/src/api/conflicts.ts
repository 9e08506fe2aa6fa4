/** Two people who change one field without seeing each other's change make a conflict. The later value is shown. */
import { graphql, type ResultOf } from './graphql.ts';

export const conflictFields = graphql(`
  fragment Conflicts on Issue {
    conflicts { path shown { value writtenAt } retained { value writtenAt } }
  }
`);

/** The fields that people should decide. Of two ranks, the later one is good enough. */
const decided = ['title', 'status', 'assignee'] as const;

/** To settle one, set its field to the chosen value. */
export function conflictsOf({ conflicts }: ResultOf<typeof conflictFields>) {
  return decided.flatMap((field) => {
    const conflict = conflicts.find(({ path }) => path === field);
    if (conflict === undefined) return [];
    const all = [conflict.shown, ...conflict.retained];
    // Two people who chose the same have nothing to decide.
    const variants = all.filter(({ value }, index) => all.findIndex((other) => other.value === value) === index);
    return variants.length > 1 ? [{ field, variants }] : [];
  });
}

/** Two people who change one field without seeing each other's change make a conflict. The later value is shown. */
import { useConflicts } from 'tideline/react';
import { store } from './store.ts';

/** The fields that people should decide. Of two ranks, the later one is good enough. */
const decided = ['title', 'status', 'assignee'] as const;

export type DecidedField = (typeof decided)[number];

export function useIssueConflicts(id: string) {
  const conflicts = useConflicts(store.issues.utils, id);
  return decided.flatMap((field) => {
    const conflict = conflicts.find(({ path }) => path === field);
    if (conflict === undefined) return [];
    const all = [conflict.shown, ...conflict.retained];
    // Two people who chose the same have nothing to decide.
    const variants = all.filter(({ value }, index) => all.findIndex((other) => other.value === value) === index);
    return variants.length > 1 ? [{ field, variants }] : [];
  });
}

export function settle(id: string, field: DecidedField, value: unknown): void {
  // The status lists it, if it is refused.
  store.issues.utils.settle(id, field, value).catch(() => undefined);
}

/** All that the app says about offline work: what a phone keeps, and what `completeJob` does there. */
import type { Optimistic, Scope } from 'tideline/client';
import type { Collections } from '../collections.ts';

/** The access rules are the only filter: a crew gets the rows of its company. */
export const sync: Scope<Collections>[] = [
  { collection: 'companies' },
  { collection: 'users' },
  { collection: 'jobs' },
  { collection: 'checks' },
  { collection: 'parts' },
  { collection: 'lines' },
  { collection: 'photos', files: true },
];

export const chatOf = (job: string): Scope<Collections> => ({
  collection: 'messages',
  where: { jobId: { eq: job } },
  orderBy: [{ madeAt: 'DESC' }],
  first: 30,
});

export const optimistic: Optimistic<Collections> = {
  completeJob: ({ id }: { id: string }, { update }) => update('jobs', id, { set: { status: 'DONE' } }),
};

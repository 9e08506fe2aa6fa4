/** The server and the page both import this file, so it must have no secrets. */
import type { Resolvers } from 'tideline';
import type { Collections } from './data.ts';

export const resolvers = {
  Message: { isMine: (message, _, { principal }) => message.author === principal.subject },
  Mutation: {
    // The phone's guess. The server has a resolver of its own, as no rule lets a crew set the status.
    completeJob: (_, { id }: { id: string }, { update }) => update('jobs', id, { set: { status: 'DONE' } }),
  },
} satisfies Resolvers<Collections>;

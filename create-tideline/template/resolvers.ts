/** The server and the page both run these functions, so they work offline. Put no secrets here. */
import { GraphQLError } from 'graphql';
import type { Resolvers } from 'tideline';
import type { collections } from './collections.ts';

export const resolvers = {
  Note: { isMine: (note, _, { principal }) => note.author === (principal.subject ?? null) },
  Mutation: {
    addNote(_, { text }: { text: string }, { count, upsert }) {
      // The check holds at the commit: if two users add the same note, even offline, the server refuses the second.
      if (count('notes', { where: { text: { eq: text }, isDone: { eq: false } } }) > 0)
        throw new GraphQLError('This note is on the list already', { extensions: { code: 'ALREADY_LISTED' } });
      return upsert('notes', { text });
    },
  },
} satisfies Resolvers<typeof collections>;

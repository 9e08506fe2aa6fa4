/** The forum as a definitions file, with further fields that need a socket, a second client or an upload. */
import { forum, moreTypeDefs, resolvers, serverResolvers, typeDefs } from './forum.ts';

const further = `
  scalar Upload
  extend type Query { openIterators: Int! }
  extend type Mutation { drop(id: ID!): Boolean!, idOf(file: Upload!): String! }
  extend type Subscription { dropped: ID!, silent: Int!, broken: Int! }
`;

let openIterators = 0;

const silent = () => {
  openIterators += 1;
  const iterator = {
    next: () => new Promise(() => {}),
    async return() {
      openIterators -= 1;
      return { done: true };
    },
  };
  return { [Symbol.asyncIterator]: () => iterator };
};

export default forum({
  typeDefs: [typeDefs, moreTypeDefs, further],
  resolvers,
  serverResolvers: {
    Query: { ...serverResolvers.Query, openIterators: () => openIterators },
    Mutation: {
      drop: (_, { id }, context) => context.transaction(({ remove }) => remove('topics', id)),
      idOf: (_, { file }) => file,
      ...serverResolvers.Mutation,
    },
    Subscription: {
      ...serverResolvers.Subscription,
      dropped: { subscribe: (_, __, { events }) => events('topics', 'removed'), resolve: ({ id }) => id },
      silent: { subscribe: silent },
      broken: {
        async *subscribe() {
          yield { broken: 1 };
          throw new Error('the broker is gone');
        },
      },
    },
  },
});

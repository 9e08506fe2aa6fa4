/** The whole backend. Its parts are in the folder `server`. */
import { defineCollections } from 'tideline';
import { resolvers } from './resolvers.ts';
import { accounts } from './server/accounts.ts';
import { collections } from './server/data.ts';
import { descriptions, mail } from './server/sinks.ts';

export default defineCollections(collections, {
  history: { days: 30 },
  typeDefs: `
    extend type Query { me: User }
    extend type Comment { isMine: Boolean! }
    extend type Upload { isMine: Boolean! }
    extend type Mutation {
      signUp(name: String!, email: String!, password: String!): String!
      signIn(email: String!, password: String!): String!
      acceptInvitation(code: String!): Membership!
    }
  `,
  resolvers,
  serverResolvers: accounts,
  sinks: { mail, descriptions },
});

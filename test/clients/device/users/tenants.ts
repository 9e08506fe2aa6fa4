/** Notes of organizations. A user's claim `org` says for which of them they work at the moment. */
import {
  claim,
  collection,
  defineCollections,
  type Resolvers,
  signedIn,
  string,
} from '../../../../definitions/language.ts';

const ofOrg = signedIn({ org: { eq: claim('org') } });

const model = {
  notes: collection(
    'Note',
    { text: string(), org: string({ onCreate: claim('org') }) },
    { access: { read: ofOrg, create: ofOrg, update: ofOrg } },
  ),
  tickets: collection('Ticket', { text: string(), org: string() }, { access: { read: ofOrg, create: ofOrg } }),
  wishes: collection('Wish', { text: string() }, { access: { read: signedIn, create: signedIn } }),
};

type Input = { readonly text: string };

export const resolvers = {
  Mutation: {
    jot: (_, { text }: Input, { upsert }) => upsert('notes', { text }),
    openTicket: (_, { text }: Input, { upsert, principal }) =>
      upsert('tickets', { text, org: String(principal.claims.org) }),
    wish: (_, { text }: Input, { upsert, principal }) => upsert('wishes', { text: `${text}${principal.claims.mood}` }),
  },
} satisfies Resolvers<typeof model>;

export default defineCollections(model, {
  deviceClaims: ['org', 'mood'],
  typeDefs: `extend type Mutation {
    jot(text: String!): Note
    openTicket(text: String!): Ticket
    wish(text: String!): Wish
    jotAsAdmin(text: String!): Note
  }`,
  resolvers,
  serverResolvers: {
    Mutation: {
      jotAsAdmin: (_, { text }: Input, { asAdmin }) => asAdmin().transaction(({ upsert }) => upsert('notes', { text })),
    },
  },
});

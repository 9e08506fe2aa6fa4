/** An app that keeps its checks in the directive `@auth`. */
import { GraphQLError } from 'graphql';
import * as t from '../../../definitions/language.ts';

export const declarations = `
  enum Role { STAFF BOSS }
  directive @auth(role: Role = STAFF) repeatable on OBJECT | INTERFACE | FIELD_DEFINITION`;

export const auth =
  (resolve, { role }) =>
  (parent, args, context, info) => {
    if (!context.principal.roles.includes(role)) throw new GraphQLError('No', { extensions: { code: 'NO' } });
    return resolve(parent, args, context, info);
  };

const write = t.through(['raise', 'Office.reset'], t.signedIn);
// The rules admit every user, so that only the directive can refuse one.
export const people = t.collection(
  'Person',
  { name: t.string(), pay: t.int({ read: t.anyone }) },
  { access: { read: t.signedIn, update: write } },
);
const typeDefs = `${declarations}
  interface Paid { pay: Int @auth }
  type Person implements Paid @key(fields: "id") { id: ID!, name: String, pay: Int }
  type Office @auth { reset: Int }
  type Query { people: [Person!]!, paid: [Paid!]!, total: Int @auth }
  type Mutation { raise(by: Int!): Person @auth(role: BOSS), office: Office }
  type Subscription { people: [Person!]!, payroll: [Person!]! @auth, ticks: Int @auth }`;
export const resolvers = {
  Query: {
    people: (_, __, { find }) => find('people'),
    paid: (_, __, { find }) => find('people'),
    total: (_, __, { count }) => count('people'),
  },
  Mutation: {
    raise: (_, { by }, { get, update }) => update('people', 'cy', { set: { pay: get('people', 'cy').pay + by } }),
    office: () => ({}),
  },
  Office: { reset: (_, __, { update }) => update('people', 'cy', { set: { pay: 0 } }).pay },
};
const following = { subscribe: (_, __, { live }) => live('people') };
const serverResolvers = {
  Person: { pay: { extensions: { shared: true } } },
  Subscription: {
    people: following,
    payroll: following,
    ticks: {
      async *subscribe() {
        yield { ticks: 1 };
      },
    },
  },
};

export const firm = (generated = false, collections = { people }) =>
  t.defineCollections(collections, {
    typeDefs,
    resolvers,
    serverResolvers,
    directives: { auth },
    federation: true,
    api: { generated },
  });

export const seed = 'mutation { upsertPerson(person: { _id: "cy", name: "Cy", pay: 5 }) { __typename } }';

export default firm();

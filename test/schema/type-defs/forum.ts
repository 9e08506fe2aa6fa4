/**
 * A forum that was written SDL first: with a union, interfaces, enums, inputs, scalars and integer ids. Like most ported
 * resolver maps, those of this folder have no types, so tsconfig.json leaves it out.
 */
import { GraphQLError, GraphQLScalarType } from 'graphql';
import * as t from '../../../definitions/language.ts';

export const typeDefs = `
  scalar Seconds
  scalar Anything
  directive @cached(scope: Mood = HAPPY) on FIELD_DEFINITION

  interface Node { id: ID! }
  interface Named { name: String! }
  enum Mood { HAPPY SAD @deprecated(reason: "Cheer up") }
  enum Sort { NEW OLD }
  union Hit = Member | Topic | Advert

  "Somebody who writes."
  type Member implements Node & Named {
    id: ID!
    name: String!
    topics: [Topic!]!
    follows: [Topic!]!
    address: Address
  }
  type Address { town: String! }
  type Topic {
    id: Int!
    _id: String
    title: String!
    mood: Mood
    score: Int!
    author: Member!
    authorId: ID!
    followers: [Member!]!
    extra: Anything
    grid: [[Int!]]
    at: Seconds
    _pending: Boolean!
  }
  type Advert implements Named { name: String! }
  type Unused { never: Float }
  type Feed { rows: [Topic!]!, sort: Sort! }
  input TopicInput { title: String!, mood: Mood = HAPPY, tags: [String!] = ["new"] }

  type Query {
    feed(sort: Sort = NEW, first: Int = 10): Feed!
    member(id: ID!): Member
    search: [Hit!]!
    named: [Named!]!
    secret: String
  }
  type Mutation {
    vote(id: ID!): Topic!
    post(input: TopicInput!): Topic!
  }
`;

export const moreTypeDefs = `
  extend type Mutation {
    rename(name: String!): Boolean!
  }
  type Subscription {
    topicAdded: Topic!
    topics: [Topic!]!
    countdown(from: Int!): Int!
  }
`;

const open = { access: { read: t.signedIn(true), create: t.signedIn, update: t.signedIn } };

export const collections = {
  members: t.collection(
    'Member',
    { name: t.string(), address: t.map({ town: t.string() }), password: t.string({ read: t.role('staff') }) },
    open,
  ),
  topics: t.collection(
    'Topic',
    {
      number: t.int({ read: t.anyone }),
      title: t.string(),
      mood: t.enumeration('Mood', ['HAPPY', 'SAD']),
      score: t.counter(),
      author: t.reference('members', { reverse: 'topics' }),
      followers: t.setOf(t.reference('members', { reverse: 'follows' })),
      extra: t.json(),
      grid: t.list(t.list(t.int())),
      at: t.dateTime(),
    },
    open,
  ),
};

const advert = { name: 'Buy boats' };

export const resolvers = {
  Seconds: new GraphQLScalarType({ name: 'Seconds', serialize: (time) => Date.parse(String(time)) / 1000 }),
  Sort: { NEW: 'DESC', OLD: 'ASC' },
  Hit: { __resolveType: (hit) => (hit === advert ? 'Advert' : undefined) },
  Advert: { __isTypeOf: (value) => value === advert },
  Topic: { id: ({ number }) => number },
  Query: {
    feed: (_, { sort, first }, { find }) => ({ rows: find('topics', { orderBy: [{ number: sort }], first }), sort }),
    member: (_, { id }, { get }) => get('members', id),
    search: (_, __, { find }) => [...find('members'), ...find('topics'), advert],
    named: (_, __, { find }) => [...find('members'), advert],
  },
  Mutation: {
    vote(_, { id }, { get, update }) {
      if (get('topics', id).score >= 2) throw new GraphQLError('Enough votes', { extensions: { code: 'ENOUGH' } });
      return update('topics', id, { increment: { score: 1 } });
    },
    post(_, { input: { title, mood } }, { count, upsert, principal }) {
      if (title === '') throw new Error('Write a title');
      if (title === 'bug') return title.missing.member;
      return upsert('topics', { title, mood, number: count('topics') + 1, author: principal.subject });
    },
  },
};

export const serverResolvers = {
  Query: {
    secret: async (_, __, context) => (await context.asAdmin().reader().find('members'))[0].password,
  },
  Mutation: {
    async rename(_, { name }, { principal, reader, transaction }) {
      if ((await reader().count('members', { where: { name: { eq: name } } })) > 0)
        throw Object.assign(new Error('That name is taken'), { extensions: { code: 'TAKEN' } });
      return transaction(({ update }) => update('members', principal.subject, { set: { name } }).name === name);
    },
  },
  Subscription: {
    topicAdded: { subscribe: (_, __, { events }) => events('topics', 'created') },
    topics: { subscribe: (_, __, { live }) => live('topics') },
    countdown: {
      async *subscribe(_, { from }) {
        for (let countdown = from; countdown > 0; countdown -= 1) yield { countdown, token: 'own', change: 1 };
      },
    },
  },
};

export const forum = (options = {}) =>
  t.defineCollections(collections, {
    typeDefs: [typeDefs, moreTypeDefs],
    resolvers,
    serverResolvers,
    api: { generated: false },
    ...options,
  });

export const seed = `mutation {
  upsertMember(member: { _id: "ann", name: "Ann", address: { town: "Kiel" }, password: "hash" }) { __typename }
  upsertTopic(topic: {
    _id: "tides", number: 1, title: "Tides", mood: SAD, author: "ann", followers: ["ann"], extra: { a: [1] },
    grid: [[1, 2]], at: "2026-01-01T00:00:00Z"
  }) { __typename }
}`;

/** A subgraph that is not Tideline's. It refers to posts, and adds fields to them. */
import { createSchema, createYoga } from 'graphql-yoga';

export const reviewsSdl = `
  extend schema @link(
    url: "https://specs.apollo.dev/federation/v2.4", import: ["@key", "@shareable", "@external", "@requires"]
  )
  interface Node { id: ID! }
  type PageInfo @shareable { hasNextPage: Boolean!  hasPreviousPage: Boolean!  startCursor: String  endCursor: String }
  type Review implements Node { id: ID!  post: Post }
  type Reviews { nodes: [Review!]!  pageInfo: PageInfo! }
  type Post @key(fields: "_id") {
    _id: ID!
    author: String @external
    byline: String @requires(fields: "author")
    stars: Int!
  }
  type Query { reviews(of: [ID!]!): Reviews! }`;

const ofGateway = `
  directive @link(url: String!, import: [String!]) on SCHEMA
  directive @key(fields: String!) repeatable on OBJECT
  directive @requires(fields: String!) on FIELD_DEFINITION
  directive @shareable on OBJECT
  directive @external on FIELD_DEFINITION
  scalar _Any
  union _Entity = Post
  extend type Query { _entities(representations: [_Any!]!): [_Entity]! }`;

export const reviews = createYoga({
  logging: false,
  schema: createSchema({
    typeDefs: [reviewsSdl, ofGateway],
    resolvers: {
      Query: {
        reviews: (_, { of }: { of: string[] }) => ({ nodes: of.map((_id) => ({ id: `of ${_id}`, post: { _id } })) }),
        _entities: (_, { representations }) => representations,
      },
      Post: { stars: () => 5, byline: ({ author }) => `by ${author}` },
    },
  }),
});

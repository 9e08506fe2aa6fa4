/** The whole backend: the collections of data.ts, and the custom fields. */
import { createHash } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { defineCollections, type ServerResolvers } from 'tideline';
import { type Collections, collections } from './data.ts';
import { resolvers } from './resolvers.ts';

/** A code is long and random, so unlike a password it needs no salt and no slow hash. */
export const hashOf = (code: string) => createHash('sha256').update(code).digest('hex');

const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });

const typeDefs = `
  extend type Message { isMine: Boolean! }
  extend type Mutation {
    signIn(code: String!): String!
    completeJob(id: ID!): Job!
  }
`;

const serverResolvers = {
  Mutation: {
    signIn: {
      extensions: { cost: 10_000 },
      resolve(_, { code }: { code: string }, { asAdmin, issueToken }) {
        const user = asAdmin().reader().get('codes', hashOf(code))?.user;
        if (!user) throw refusal('WRONG_CODE', 'This access code is not known.');
        return issueToken({ sub: user }, { expiresInSeconds: 30 * 24 * 60 * 60 });
      },
    },
    completeJob(_, { id }: { id: string }, { asAdmin, transaction }) {
      // It checks as the caller, so a job of another company is not found. Both parts are committed together.
      transaction(({ get, find }) => {
        if (!get('jobs', id)) throw refusal('NO_SUCH_JOB', 'This job no longer exists.');
        const [open] = find('checks', { where: { jobId: { eq: id }, isDone: { eq: false } }, first: 1 });
        if (open) throw refusal('OPEN_CHECKS', `“${open.label}” is not checked yet.`);
      });
      return asAdmin().transaction(({ update }) => update('jobs', id, { set: { status: 'DONE' } }));
    },
  },
} satisfies ServerResolvers<Collections>;

export const options = { history: { days: 30 }, typeDefs, resolvers, serverResolvers };

export default defineCollections(collections, options);

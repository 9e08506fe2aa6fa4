/** The whole backend: the collections of data.ts, and the custom fields. */
import { createHash } from 'node:crypto';
import { GraphQLError } from 'graphql';
import { defineCollections, type SiteOptions } from 'tideline';
import { type Collections, collections } from './data.ts';
import { resolvers } from './resolvers.ts';

/** A code is long and random, so unlike a password it needs no salt and no slow hash. */
export const hashOf = (code: string) => createHash('sha256').update(code).digest('hex');

const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });

export const extend: SiteOptions<Collections>['extend'] = (builder, tools) => {
  const { asAdmin, issueToken, reader, shared, transaction } = tools;
  builder.objectField('Message', 'isMine', (t) => t.boolean({ resolve: shared(resolvers.Message.isMine) }));
  builder.mutationFields((t) => ({
    signIn: t.string({
      args: { code: t.arg.string({ required: true }) },
      extensions: { cost: 10_000 },
      resolve(_, { code }, context) {
        const user = reader(asAdmin(context)).get('codes', hashOf(code))?.user;
        if (!user) throw refusal('WRONG_CODE', 'This access code is not known.');
        return issueToken({ sub: user }, { expiresInSeconds: 30 * 24 * 60 * 60 });
      },
    }),
    completeJob: t.field({
      type: 'Job',
      args: { id: t.arg.id({ required: true }) },
      async resolve(_, { id }, context) {
        // It reads as the caller, so a job of another company is not found.
        const { get, find } = reader(context);
        if (!get('jobs', id)) throw refusal('NO_SUCH_JOB', 'This job no longer exists.');
        const [open] = await find('checks', { where: { jobId: { eq: id }, isDone: { eq: false } }, first: 1 });
        if (open) throw refusal('OPEN_CHECKS', `“${open.label}” is not checked yet.`);
        return transaction(asAdmin(context), ({ update }) => update('jobs', id, { set: { status: 'DONE' } }));
      },
    }),
  }));
};

export default defineCollections(collections, {
  history: { days: 30 },
  extend,
});

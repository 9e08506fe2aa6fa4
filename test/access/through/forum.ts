/** A forum whose checks are in its mutations, as in a server that was ported. */
import { GraphQLError } from 'graphql';
import {
  anyone,
  claim,
  collection,
  counter,
  defineCollections,
  type Resolvers,
  reference,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';

export const collections = {
  topics: collection(
    'Topic',
    { title: string(), score: counter({ write: through(['vote', 'unvote', 'slowVote'], signedIn) }) },
    { access: { read: anyone, create: signedIn, update: signedIn, remove: signedIn } },
  ),
  votes: collection(
    'Vote',
    { topic: reference('topics', { onRemove: 'removeDependents' }), voter: string() },
    {
      access: {
        read: anyone,
        create: through(['vote'], signedIn({ voter: { eq: claim('sub') } })),
        remove: through(['unvote'], signedIn({ voter: { eq: claim('sub') } })),
      },
    },
  ),
};

export const resolvers = {
  Mutation: {
    vote(_, { id }: { id: string }, { get, upsert, update, principal }) {
      const _id = `${id}-${principal.subject}`;
      if (get('votes', _id)) throw new GraphQLError('You have voted', { extensions: { code: 'VOTED' } });
      upsert('votes', { _id, topic: id, voter: principal.subject ?? '' });
      return update('topics', id, { increment: { score: 1 } });
    },
    unvote(_, { id, voter }: { id: string; voter: string }, { remove, update }) {
      remove('votes', `${id}-${voter}`);
      return update('topics', id, { increment: { score: -1 } });
    },
    /** No rule names it. */
    boost: (_, { id }: { id: string }, { update }) => update('topics', id, { increment: { score: 1000 } }),
  },
} satisfies Resolvers<typeof collections>;

/** @param pause what `slowVote` awaits before it writes */
export function forum(pause = async () => {}) {
  let leftOver = () => {};
  return defineCollections(collections, {
    api: { generic: true },
    history: { days: 1 },
    extend(builder, { shared, transaction }) {
      const add = (context: Parameters<typeof transaction>[0], id: string) =>
        transaction(context, ({ update }) => update('topics', id, { increment: { score: 1 } }));
      builder.objectField('Topic', 'boosted', (t) =>
        t.field({ type: 'Topic', resolve: ({ _id }, _, context) => add(context, _id) }),
      );
      builder.mutationFields((t) => {
        const args = { id: t.arg.string({ required: true }) };
        const voter = t.arg.string({ required: true });
        return {
          vote: t.field({ type: 'Topic', args, resolve: shared(resolvers.Mutation.vote) }),
          unvote: t.field({ type: 'Topic', args: { ...args, voter }, resolve: shared(resolvers.Mutation.unvote) }),
          boost: t.field({ type: 'Topic', args, resolve: shared(resolvers.Mutation.boost) }),
          slowVote: t.field({
            type: 'Topic',
            args,
            async resolve(_, { id }, context) {
              await pause();
              leftOver();
              return add(context, id);
            },
          }),
          // Its write happens only while `slowVote` runs, as that of a forgotten promise might.
          boostLater: t.boolean({
            args,
            resolve(_, { id }, context) {
              leftOver = () => void add(context, id);
              return true;
            },
          }),
        };
      });
    },
  });
}

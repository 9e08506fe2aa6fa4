/** An app whose mutations leave a mark that no other write can: the judge tells the ways apart by the stored data. */
import { GraphQLError } from 'graphql';
import {
  collection,
  counter,
  defineCollections,
  type Resolvers,
  signedIn,
  string,
  through,
} from '../../../definitions/language.ts';

export const guards = ['create', 'update', 'remove', 'write'] as const;

export type Guard = (typeof guards)[number];

/** A fault on purpose: one rule loses its `through`, or also names the mutations that check nothing. */
export interface Breach {
  readonly guard: Guard;
  readonly how: 'is dropped' | 'names too much';
}

/** Each text that a named mutation stores begins with this. */
export const mark = 'checked ';

/** No named mutation removes these entries. */
export const pinnedIds = ['pinned1', 'pinned2', 'pinned3'];

function collectionsWith(breach?: Breach) {
  const only = (guard: Guard, ...mutations: readonly string[]) => {
    if (breach?.guard !== guard) return through(mutations, signedIn);
    return breach.how === 'is dropped' ? signedIn : through([...mutations, 'scribble', 'drop', 'boost'], signedIn);
  };
  return {
    topics: collection(
      'Topic',
      { title: string(), score: counter({ write: only('write', 'vote') }) },
      { access: { read: signedIn, update: signedIn } },
    ),
    entries: collection(
      'Entry',
      { text: string() },
      {
        access: {
          read: signedIn,
          create: only('create', 'post', 'postSlowly'),
          update: only('update', 'amend'),
          remove: only('remove', 'retract'),
        },
      },
    ),
  };
}

interface Id {
  readonly id: string;
}

export const resolvers = {
  Mutation: {
    post: (_, { id }: Id, { upsert }) => upsert('entries', { _id: id, text: mark + id })._id,
    amend: (_, { id }: Id, { update }) => update('entries', id, { set: { text: `${mark}again` } })._id,
    retract(_, { id }: Id, { remove }) {
      if (pinnedIds.includes(id)) throw new GraphQLError('It is pinned', { extensions: { code: 'PINNED' } });
      return String(remove('entries', id));
    },
    vote: (_, { id }: Id, { update }) => update('topics', id, { increment: { score: 1 } })._id,
    // No rule names the following mutations.
    scribble: (_, { id }: Id, { upsert }) => upsert('entries', { _id: id, text: 'scribbled' })._id,
    drop: (_, { id }: Id, { remove }) => String(remove('entries', id)),
    boost: (_, { id }: Id, { update }) => update('topics', id, { increment: { score: 1000 } })._id,
  },
} satisfies Resolvers<ReturnType<typeof collectionsWith>>;

export const app = (breach?: Breach) =>
  defineCollections(collectionsWith(breach), {
    api: { generic: true },
    history: { days: 30 },
    spokes: { branch: { topics: { write: true }, entries: { write: true } } },
    extend(builder, { shared, transaction }) {
      builder.mutationFields((t) => {
        const args = { id: t.arg.string({ required: true }) };
        const sharedFields = Object.entries(resolvers.Mutation).map(([name, resolve]) => [
          name,
          t.string({ args, resolve: shared(resolve) }),
        ]);
        const postSlowly = t.string({
          args,
          // Other writes commit during the pause, so this operation runs again at its commit.
          async resolve(_, { id }, context) {
            await new Promise((resolve) => setTimeout(resolve, 300));
            return transaction(context, ({ upsert }) => upsert('entries', { _id: id, text: mark + id }))._id;
          },
        });
        return { ...Object.fromEntries(sharedFields), postSlowly };
      });
    },
  });

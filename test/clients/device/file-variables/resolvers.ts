/** The shared resolvers of a blog, and its operations. A page imports this file. */
import { GraphQLError } from 'graphql';
import type { Resolvers } from '../../../../definitions/language.ts';
import type { model } from './collections.ts';

export interface PostInput {
  readonly title: string;
  readonly image?: string | null | undefined;
  readonly extras?: readonly string[] | null | undefined;
}

export const resolvers = {
  Query: { feed: (_, __, { find }) => find('posts', { orderBy: [{ title: 'ASC' }] }) },
  Post: { image: (post, _, { fileUrl }) => fileUrl(post.image) },
  Mutation: {
    createPost(_, { input }: { input: PostInput }, { upsert }) {
      if (input.title === '') throw new GraphQLError('Write a title');
      return upsert('posts', { title: input.title, image: input.image ?? null, extras: input.extras ?? [] });
    },
  },
} satisfies Resolvers<typeof model>;

export const feed = '{ feed { id title image } }';
export const createPost =
  'mutation AppCreateMutation($input: NewPost!) { createPost(input: $input) { id title image } }';
/** Only the server runs it. */
export const publish = 'mutation ($input: NewPost!) { publish(input: $input) { title image } }';

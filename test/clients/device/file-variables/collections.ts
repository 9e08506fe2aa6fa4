/** A blog whose posts have pictures. Only the author sees a post that is titled "private", and "spam" is refused. */
import {
  attachment,
  claim,
  collection,
  defineCollections,
  list,
  signedIn,
  string,
} from '../../../../definitions/language.ts';
import { resolvers } from './resolvers.ts';

const mine = signedIn({ author: { eq: claim('sub') } });

export const model = {
  posts: collection(
    'Post',
    { title: string(), author: string({ onCreate: claim('sub') }), image: attachment(), extras: list(attachment()) },
    {
      access: {
        read: [mine, signedIn({ title: { ne: 'private' } })],
        create: signedIn({ title: { ne: 'spam' } }),
        update: mine,
      },
    },
  ),
};

export default defineCollections(model, {
  extend(builder, { shared, uploadScalar, fileUrl, transaction, asAdmin }) {
    const upload = uploadScalar();
    const type = builder.inputType('NewPost', {
      fields: (t) => ({
        title: t.string({ required: true }),
        image: t.field({ type: upload }),
        extras: t.field({ type: [upload] }),
      }),
    });
    // An app's own scalar, which takes only the part of a multipart request.
    const part = builder.scalarType('Part' as 'JSON', {
      serialize: () => null,
      parseValue(value) {
        if (typeof value !== 'object' || value === null) throw new TypeError('send a part');
        return value;
      },
    });
    builder.queryFields((t) => ({
      feed: t.field({ type: ['Post'], resolve: shared(resolvers.Query.feed) }),
      urlOf: t.string({
        nullable: true,
        args: { id: t.arg.id() },
        resolve: (_, { id }, context) => fileUrl(context, id),
      }),
    }));
    builder.objectFields('Post', (t) => ({
      image: t.string({ nullable: true, resolve: shared(resolvers.Post.image) }),
      banner: t.string({ nullable: true, resolve: (post, _, context) => fileUrl(context, post.image) }),
    }));
    builder.mutationFields((t) => {
      const args = { input: t.arg({ type, required: true }) };
      return {
        createPost: t.field({ type: 'Post', args, resolve: shared(resolvers.Mutation.createPost) }),
        publish: t.field({
          type: 'Post',
          args,
          resolve: async (_, { input: { title, image = null } }, context) =>
            transaction(asAdmin(context), ({ upsert }) => upsert('posts', { title, image })),
        }),
        measure: t.int({ args: { part: t.arg({ type: part }) }, resolve: (_, given) => Object(given.part).size }),
      };
    });
  },
});

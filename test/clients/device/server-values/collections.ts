/** Chats of members, with fields and queries that only the server answers. */
import { GraphQLError } from 'graphql';
import {
  claim,
  collection,
  defineCollections,
  int,
  reference,
  role,
  signedIn,
  string,
} from '../../../../definitions/language.ts';

export function chatCollections() {
  const member = { memberships: { some: { user: { eq: claim('sub') } } } };
  const ofMyChat = signedIn({ chat: { is: member } });

  return defineCollections(
    {
      chats: collection('Chat', { name: string() }, { access: { read: signedIn(member) } }),
      memberships: collection('Membership', {
        chat: reference('chats', { reverse: 'memberships' }),
        user: string({ index: true }),
      }),
      people: collection('Person', { name: string() }, { access: { read: signedIn } }),
      messages: collection(
        'Message',
        {
          chat: reference('chats', { reverse: 'messages' }),
          author: reference('people'),
          n: int({ index: true }),
          text: string(),
          flag: string({ read: role('moderator') }),
        },
        { access: { read: ofMyChat, create: ofMyChat, update: ofMyChat, remove: ofMyChat } },
      ),
    },
    {
      extend(builder, { reader, asAdmin }) {
        builder.objectField('Message', 'loud', (t) => t.string({ resolve: ({ text }) => String(text).toUpperCase() }));
        builder.objectField('Message', 'broken', (t) =>
          t.string({
            nullable: true,
            resolve: ({ n }, _, context) =>
              n === 2 ? reader(context).find('chats', { first: -1 }).then(String) : 'fine',
          }),
        );
        builder.objectField('Person', 'id', (t) => t.id({ resolve: ({ _id }) => _id }));
        builder.queryFields((t) => ({
          picks: t.field({ type: ['Message'], resolve: (_, __, context) => reader(context).find('messages') }),
          everything: t.field({
            type: ['Message'],
            resolve: (_, __, context) => reader(asAdmin(context)).find('messages'),
          }),
          textOf: t.string({
            args: { id: t.arg.id({ required: true }) },
            resolve(_, { id }, context) {
              const text = reader(context).get('messages', id)?.text;
              if (!text) throw new GraphQLError('no such message');
              return text;
            },
          }),
          digest: t.string({
            resolve: async (_, __, context) =>
              (await reader(context).find('messages')).map(({ text }) => text).join('+'),
          }),
        }));
      },
    },
  );
}

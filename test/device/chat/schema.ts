/** The chat app's own schema. Many of its names are also generated ones. */
import { defineCollections } from '../../../definitions/language.ts';
import { collections } from './model.ts';
import { type Edge, resolvers, type User } from './resolvers.ts';

declare module '../../../definitions/language.ts' {
  interface CustomScalars {
    Words: { Input: string[]; Output: string[] };
  }
}

const { Query, Mutation, Chat, Message } = resolvers;
const required = { required: true } as const;

export const chatApp = defineCollections(collections, {
  api: { generic: false },
  extend(builder, { shared, implement, events }) {
    builder.scalarType('Words', resolvers.Words);
    const order = builder.enumType('MessageOrder', { values: { OLDEST: { value: 1 }, NEWEST: { value: -1 } } });
    builder.enumType('MessageFilter', { values: ['ALL', 'MINE'] });
    const named = builder.interfaceRef<{ name: string | null }>('Named').implement({
      fields: (t) => ({ name: t.exposeString('name', { nullable: true }) }),
    });
    implement('User', named);
    const bot = builder.objectRef<{ name: string }>('Bot').implement({ interfaces: [named] });
    const hit = builder.unionType('Hit', { types: ['Message', bot] });
    const profile = builder.objectRef<User>('Profile').implement({
      fields: (t) => ({
        username: t.exposeString('name', { nullable: true }),
        phone: t.exposeString('phone', { nullable: true }),
        isMe: t.boolean({ resolve: shared(resolvers.Profile.isMe) }),
        name: t.string({ resolve: ({ name }) => `${name}, says the server` }),
      }),
    });
    const edge = builder.objectRef<Edge>('MessageEdge').implement({
      fields: (t) => ({
        node: t.expose('node', { type: 'Message' }),
        cursor: t.string({ resolve: shared(resolvers.MessageEdge.cursor) }),
      }),
    });
    const connection = builder.objectRef<{ edges: Edge[]; total: number }>('MessageConnection').implement({
      fields: (t) => ({ edges: t.expose('edges', { type: [edge] }), totalCount: t.exposeInt('total') }),
    });
    const payload = builder.objectRef<{ edge: Edge; echo: string }>('MessagePayload').implement({
      fields: (t) => ({ edge: t.expose('edge', { type: edge }), echo: t.exposeString('echo') }),
    });
    const input = builder.inputRef<{ chatId: string; content: string }>('MessageInput').implement({
      fields: (t) => ({ chatId: t.id(required), content: t.string(required) }),
    });

    builder.objectFields('Message', (t) => ({
      content: t.exposeString('text', { nullable: true }),
      isMine: t.boolean({ resolve: shared(Message.isMine) }),
      words: t.field({ type: 'Words', resolve: shared(Message.words) }),
      loud: t.string({ resolve: ({ text }) => `${text}!` }),
    }));
    builder.objectFields('Chat', (t) => ({
      name: t.string({ nullable: true, resolve: shared(Chat.name) }),
      messages: t.field({
        type: connection,
        args: { limit: t.arg.int(required), order: t.arg({ type: order, required: true, defaultValue: -1 }) },
        resolve: shared(Chat.messages),
      }),
    }));
    builder.queryFields((t) => ({
      me: t.field({ type: profile, nullable: true, resolve: shared(Query.me) }),
      caller: t.string({ resolve: shared(Query.caller) }),
      chats: t.field({ type: ['Chat'], resolve: shared(Query.chats) }),
      chat: t.field({
        type: 'Chat',
        nullable: true,
        args: { chatId: t.arg.id(required) },
        resolve: shared(Query.chat),
      }),
      named: t.field({ type: [named], resolve: shared(Query.named) }),
      lookUp: t.field({
        type: [hit],
        args: { words: t.arg({ type: 'Words', required: true }) },
        resolve: shared(Query.lookUp),
      }),
      careless: t.int({ resolve: shared(Query.careless) }),
      broken: t.int({ nullable: true, resolve: shared(Query.broken) }),
      later: t.int({ nullable: true, resolve: shared(Query.later) }),
    }));
    builder.mutationFields((t) => ({
      addChat: t.field({ type: 'Chat', args: { recipientId: t.arg.id(required) }, resolve: shared(Mutation.addChat) }),
      addMessage: t.field({
        type: payload,
        args: { input: t.arg({ type: input, required: true }) },
        resolve: shared(Mutation.addMessage),
      }),
      like: t.int({ args: { id: t.arg.id(required) }, resolve: shared(Mutation.like) }),
      touch: t.field({ type: 'Message', args: { id: t.arg.id(required) }, resolve: shared(Mutation.touch) }),
      removeChat: t.id({ nullable: true, args: { chatId: t.arg.id(required) }, resolve: shared(Mutation.removeChat) }),
    }));
    builder.subscriptionFields((t) => ({
      messageAdded: t.field({
        type: 'Message',
        subscribe: (_, __, context) => events(context, 'messages', 'created', ({ text }) => text !== 'quiet'),
        resolve: (message) => message,
      }),
      chatRemoved: t.id({
        subscribe: (_, __, context) => events(context, 'chats', 'removed'),
        resolve: ({ _id }) => _id,
      }),
    }));
  },
});

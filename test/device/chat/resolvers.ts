/** What the server and the page of the chat app share. */
import { GraphQLError } from 'graphql';
import type { DocumentOf, Resolvers } from '../../../definitions/language.ts';
import type { collections } from './model.ts';

export type Message = DocumentOf<typeof collections.messages>;
export type User = DocumentOf<typeof collections.users>;

export interface Edge {
  readonly node: Message;
}

const noChat = () => new GraphQLError('there is no such chat', { extensions: { code: 'NO_CHAT', field: 'chatId' } });

export const resolvers = {
  Words: {
    serialize: (words: readonly string[]) => words.join(' '),
    parseValue: (text: unknown) => String(text).split(' '),
  },
  Message: {
    isMine: (message, _, { principal }) => message.sender === principal.subject,
    words: ({ text }) => (text ?? '').split('-'),
  },
  Chat: {
    name: (chat, _, { get, principal }) =>
      chat.name ??
      get(
        'users',
        chat.members.find((id) => id !== principal.subject),
      )?.name,
    messages(chat, { limit, order }: { limit: number; order: number }, { find, count }) {
      const where = { chatId: { eq: chat._id } };
      const found = find('messages', { where, orderBy: [{ rank: order < 0 ? 'DESC' : 'ASC' }], first: limit });
      return { edges: found.map((node) => ({ node })), total: count('messages', { where }) };
    },
  },
  MessageEdge: { cursor: ({ node }: Edge) => `at ${node.rank}` },
  Profile: { isMe: (user: User, _, { principal }) => user._id === principal.subject },
  Query: {
    me: (_, __, { get, principal }) => get('users', principal.subject),
    caller: (_, __, { principal }) => JSON.stringify(principal),
    chats: (_, __, { find }) => find('chats'),
    chat(_, { chatId }: { chatId: string }, { get }) {
      const chat = get('chats', chatId);
      if (!chat) throw noChat();
      return chat;
    },
    named: (_, __, { find }) => [...find('users'), { __typename: 'Bot', name: 'Eliza' }],
    lookUp: (_, { words }: { words: string[] }, { find }) => [
      ...find('messages', { where: { text: { in: words } } }),
      { __typename: 'Bot', name: `${words.length} words` },
    ],
    careless(_, __, { count }) {
      try {
        return count('messages', { where: { rank: { gte: 0 } } });
      } catch {
        return -1;
      }
    },
    broken(): number {
      throw new Error('a detail');
    },
    later: async () => 1,
  },
  Mutation: {
    addChat: (_, { recipientId }: { recipientId: string }, { get, upsert, principal }) =>
      upsert('chats', { members: [principal.subject ?? '', get('users', recipientId)?._id ?? ''] }),
    addMessage(_, { input }: { input: { chatId: string; content: string } }, { get, count, upsert, principal }) {
      const chat = get('chats', input.chatId);
      if (!chat) throw noChat();
      const rank = count('messages', { where: { chatId: { eq: input.chatId } } });
      const node = upsert('messages', {
        chat: input.chatId,
        text: input.content,
        rank,
        sender: principal.subject ?? null,
      });
      if (input.content === '') throw new GraphQLError('write something');
      return { edge: { node }, echo: input.content };
    },
    like: (_, { id }: { id: string }, { update }) => update('messages', id, { increment: { likes: 1 } }).likes,
    touch: (_, { id }: { id: string }, { update, now }) => update('messages', id, { set: { editedAt: now } }),
    removeChat(_, { chatId }: { chatId: string }, { get, remove, globalId }) {
      const chat = get('chats', chatId);
      return chat && remove('chats', chatId) ? globalId('chats', chat._id) : null;
    },
  },
} satisfies Resolvers<typeof collections>;

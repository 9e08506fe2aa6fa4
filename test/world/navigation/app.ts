/** The app of the navigation schedules: chats with members, guarded fields, shared resolvers and fields of the server. */
import {
  claim,
  collection,
  counter,
  defineCollections,
  int,
  type Resolvers,
  reference,
  role,
  setOf,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import type { Random } from '../../simulation/random.ts';

const me = { eq: claim('sub') };
const member = { members: { some: { user: me } } };
const inMyChat = { chat: { is: member } };
const inOwnedChat = { chat: { is: { members: { some: { user: me, level: { gt: 0 } } } } } };

const collectionsOf = (leastRank: number) => ({
  people: collection(
    'Person',
    { name: string(), phone: string({ read: role('staff') }) },
    { access: { read: signedIn } },
  ),
  chats: collection('Chat', { name: string(), rank: int() }, { access: { read: signedIn(member) } }),
  members: collection(
    'Member',
    { chat: reference('chats', { reverse: 'members' }), user: string({ index: true }), level: int() },
    { access: { read: signedIn(inMyChat) } },
  ),
  messages: collection(
    'Message',
    {
      chat: reference('chats', { reverse: 'messages', onRemove: 'removeDependents' }),
      author: reference('people', { reverse: 'messages' }),
      mentions: setOf(reference('people', { reverse: 'mentionedIn' })),
      quote: reference('messages'),
      text: string(),
      note: string({ read: signedIn(inOwnedChat) }),
      rank: int(),
      likes: counter(),
    },
    {
      access: {
        read: signedIn({ ...inMyChat, rank: { gte: leastRank } }),
        create: signedIn(inMyChat),
        update: signedIn(inMyChat),
        remove: signedIn(inMyChat),
      },
      search: ['text'],
    },
  ),
  receipts: collection('Receipt', { number: int() }, { access: { read: signedIn, create: signedIn } }),
});

export const resolvers = {
  Message: { isMine: (message, _, { principal }) => message.author === principal.subject },
  Chat: {
    latest: (chat, _, { find }) =>
      find('messages', { where: { chatId: { eq: chat._id } }, orderBy: [{ rank: 'DESC' }], first: 1 })[0],
  },
  Query: {
    me: (_, __, { get, principal }) => get('people', principal.subject),
    inbox: (_, __, { find }) => find('chats'),
  },
  Mutation: {
    reply(_, { to, rank }: { to: string; rank: number }, { get, upsert, principal }) {
      const quoted = get('messages', to);
      return quoted && upsert('messages', { chat: quoted.chat, quote: to, rank, author: principal.subject ?? null });
    },
  },
} satisfies Resolvers<ReturnType<typeof collectionsOf>>;

/** @param leastRank the read rule hides the messages below it */
export const chatApp = (leastRank: number) =>
  defineCollections(collectionsOf(leastRank), {
    extend(builder, { shared }) {
      builder.objectField('Message', 'isMine', (t) => t.boolean({ resolve: shared(resolvers.Message.isMine) }));
      builder.objectField('Message', 'html', (t) =>
        t.string({ resolve: ({ text, note }) => `${text} <i>${note}</i>` }),
      );
      builder.objectField('Person', 'card', (t) => t.string({ resolve: ({ name, phone }) => `${name}: ${phone}` }));
      builder.objectField('Chat', 'latest', (t) =>
        t.field({ type: 'Message', nullable: true, resolve: shared(resolvers.Chat.latest) }),
      );
      builder.queryFields((t) => ({
        me: t.field({ type: 'Person', nullable: true, resolve: shared(resolvers.Query.me) }),
        inbox: t.field({ type: ['Chat'], resolve: shared(resolvers.Query.inbox) }),
      }));
      builder.mutationField('reply', (t) =>
        t.field({
          type: 'Message',
          nullable: true,
          args: { to: t.arg.id({ required: true }), rank: t.arg.int({ required: true }) },
          resolve: shared(resolvers.Mutation.reply),
        }),
      );
    },
  });

const idsOf = (prefix: string, length: number) => Array.from({ length }, (_, place) => `${prefix}${place}`);

export const ids = { people: idsOf('p', 10), chats: idsOf('c', 8), messages: idsOf('m', 64) };
export const user = 'p0';
export const words = ['apple', 'pear', 'plum', 'fig'];

/** Fewer than the messages, so that orders have ties. */
export const ranks = 30;

/** A value that names its document and field, so that the judge can tell in any storage whose it is. */
export const traceable = (id: string, field: string, step: number) => `~${id}.${field}~${step}`;

export const personOf = (_id: string, step: number) => ({
  _id,
  name: traceable(_id, 'name', step),
  phone: traceable(_id, 'phone', step),
});

export const chatOf = (_id: string, step: number, random: Random) => ({
  _id,
  name: traceable(_id, 'name', step),
  rank: random.below(5),
});

export const memberOf = (chat: string, random: Random, chance: number) => ({
  _id: `in-${chat}`,
  chat,
  user: random.chance(chance) ? user : 'p1',
  level: random.below(2),
});

/** The first chats are the longest, and the most visited. */
export const someChat = (random: Random) => `c${random.below(1 + random.below(ids.chats.length))}`;

export const messageOf = (_id: string, step: number, random: Random) => ({
  _id,
  chat: someChat(random),
  author: random.pick(ids.people),
  mentions: ids.people.slice(0, 4).filter(() => random.chance(0.3)),
  quote: random.chance(0.3) ? random.pick(ids.messages) : null,
  text: `${traceable(_id, 'text', step)} ${random.pick(words)}`,
  note: traceable(_id, 'note', step),
  rank: random.below(ranks),
});

export const firstDocuments = (random: Random) => ({
  people: ids.people.map((id) => personOf(id, 0)),
  chats: ids.chats.map((id) => chatOf(id, 0, random)),
  members: ids.chats.map((id) => memberOf(id, random, id === 'c0' ? 1 : 0.8)),
  messages: ids.messages.map((id) => messageOf(id, 0, random)),
});

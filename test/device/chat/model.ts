/** The collections of a chat app, whose users see only their own chats. */
import * as t from '../../../definitions/language.ts';

const isMember = { members: { contains: t.claim('sub') } };
const byMember = t.signedIn(isMember);
const inOwnChat = t.signedIn({ chat: { is: isMember } });

export const collections = {
  users: t.collection(
    'User',
    { name: t.string(), phone: t.string({ read: t.role('support') }) },
    { access: { read: t.signedIn } },
  ),
  chats: t.collection(
    'Chat',
    { name: t.string({ read: t.anyone }), members: t.setOf(t.string()) },
    { access: { read: byMember, create: byMember, update: byMember, remove: byMember } },
  ),
  messages: t.collection(
    'Message',
    {
      chat: t.reference('chats', { reverse: 'messages', onRemove: 'removeDependents' }),
      sender: t.reference('users'),
      text: t.string(),
      rank: t.int(),
      likes: t.counter(),
      editedAt: t.dateTime(),
    },
    { access: { read: inOwnChat, create: inOwnChat, update: inOwnChat, remove: inOwnChat } },
  ),
};

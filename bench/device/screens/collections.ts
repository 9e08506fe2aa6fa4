/** A tracker with chats, under the membership rule of examples/tracker. */
import { collection, defineCollections, reference, string } from 'tideline';
import { byMember, tenancy } from '../collections.ts';

const workspace = reference('workspaces');
const access = { read: byMember, update: byMember };

export default defineCollections({
  ...tenancy,
  users: collection('User', { workspace, name: string() }, { access }),
  issues: collection(
    'Issue',
    {
      workspace,
      project: string(),
      status: string(),
      rank: string(),
      title: string(),
      description: string(),
      assignee: reference('users'),
    },
    { access, indexes: [['project', 'status', 'rank']] },
  ),
  comments: collection(
    'Comment',
    { workspace, issue: reference('issues', { reverse: 'comments' }), sent: string(), body: string() },
    { access, indexes: [['issue', 'sent']] },
  ),
  chats: collection('Chat', { workspace, name: string() }, { access }),
  messages: collection(
    'Message',
    { workspace, chat: reference('chats', { reverse: 'messages' }), sent: string(), body: string() },
    { access, indexes: [['chat', 'sent']] },
  ),
});

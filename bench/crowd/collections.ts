/** The read rules of examples/tracker. */
import { claim, collection, defineCollections, reference, signedIn, string } from 'tideline';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } } };
const inMyWorkspace = { workspace: { is: member } };
const byMember = signedIn(inMyWorkspace);
const onMyIssue = signedIn({ issue: { is: inMyWorkspace } });

export default defineCollections({
  users: collection(
    'User',
    { name: string(), email: string({ read: signedIn({ _id: me }) }) },
    { access: { read: [signedIn({ _id: me }), signedIn({ memberships: { some: inMyWorkspace } })] } },
  ),
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      user: reference('users', { reverse: 'memberships' }),
    },
    { access: { read: byMember, create: byMember } },
  ),
  issues: collection(
    'Issue',
    {
      workspace: reference('workspaces'),
      title: string(),
      status: string(),
      rank: string(),
      assignee: reference('users'),
    },
    { indexes: [['workspace', 'status', 'rank']], access: { read: byMember, create: byMember, update: byMember } },
  ),
  comments: collection(
    'Comment',
    { issue: reference('issues', { reverse: 'comments' }), text: string() },
    { access: { read: onMyIssue, create: onMyIssue } },
  ),
});

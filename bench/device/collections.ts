/** Issues under the membership rule of examples/tracker. */
import { claim, collection, defineCollections, reference, signedIn, string } from 'tideline';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const byMember = signedIn({ workspace: { is: member } });

export default defineCollections({
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    { workspace: reference('workspaces', { reverse: 'memberships' }), user: string() },
    { indexes: [['user']], access: { read: byMember } },
  ),
  issues: collection(
    'Issue',
    {
      workspace: reference('workspaces'),
      title: string(),
      description: string(),
      status: string(),
      priority: string(),
      project: string(),
      assignee: string(),
      label: string(),
      rank: string(),
      due: string(),
    },
    { access: { read: byMember, update: byMember } },
  ),
});

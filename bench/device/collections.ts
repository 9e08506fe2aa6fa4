/** Issues under the membership rule of examples/tracker. */
import { claim, collection, defineCollections, reference, signedIn, string } from 'tideline';

export const member = { memberships: { some: { user: { eq: claim('sub') } } } };
export const byMember = signedIn({ workspace: { is: member } });

export const tenancy = {
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    { workspace: reference('workspaces', { reverse: 'memberships' }), user: string() },
    { indexes: [['user']], access: { read: byMember } },
  ),
};

export const issueFields = {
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
};

export default defineCollections({
  ...tenancy,
  issues: collection('Issue', issueFields, { access: { read: byMember, update: byMember } }),
});

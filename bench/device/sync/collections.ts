/** Issues under a membership rule. `BENCH_DEPLOYS` names the changes that have been deployed. */
import { claim, collection, defineCollections, reference, role, signedIn, string } from 'tideline';

const has = (deploy: string) => process.env.BENCH_DEPLOYS?.split(',').includes(deploy) === true;

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const byMember = signedIn({ workspace: { is: member } });
const readers = has('rule') ? signedIn({ workspace: { is: member }, status: { ne: 'DRAFT' } }) : byMember;

const addedFields: object = has('field') ? { estimate: string() } : {};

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
      cost: string({ read: role('finance') }),
      ...addedFields,
    },
    {
      search: ['title', 'description'],
      access: { read: readers, update: byMember },
    },
  ),
  ...(has('collection') && { notices: collection('Notice', { text: string() }, { access: { read: signedIn } }) }),
});

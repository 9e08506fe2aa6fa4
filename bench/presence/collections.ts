/** Issues that the members of their workspace read. */
import { claim, collection, defineCollections, id, reference, signedIn, string } from '../../definitions/language.ts';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };

export default defineCollections({
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection('Membership', {
    workspace: reference('workspaces', { reverse: 'memberships' }),
    user: id({ index: true }),
  }),
  issues: collection(
    'Issue',
    { workspace: reference('workspaces'), title: string() },
    { access: { read: signedIn({ workspace: { is: member } }) } },
  ),
});

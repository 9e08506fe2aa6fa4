/** Issues under a membership rule. `BENCH_DEPLOYS` names the changes that have been deployed. */
import { collection, defineCollections, role, signedIn, string } from 'tideline';
import { byMember, issueFields, member, tenancy } from '../collections.ts';

const has = (deploy: string) => process.env.BENCH_DEPLOYS?.split(',').includes(deploy) === true;

const readers = has('rule') ? signedIn({ workspace: { is: member }, status: { ne: 'DRAFT' } }) : byMember;

const addedFields: object = has('field') ? { estimate: string() } : {};

export default defineCollections({
  ...tenancy,
  issues: collection(
    'Issue',
    {
      ...issueFields,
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

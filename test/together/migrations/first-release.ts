/** A field app before its schema changes. second-release.ts has them all. */
import { claim, collection, defineCollections, reference, signedIn, string } from 'tideline';

const member = { memberships: { some: { user: { eq: claim('sub') } } } };
const ofMyCompany = { company: { is: member } };
const allowing = (filter: typeof ofMyCompany | { job: { is: typeof ofMyCompany } }) => {
  const rule = signedIn(filter);
  return { read: rule, create: rule, update: rule, remove: rule };
};

export const byMembers = allowing(ofMyCompany);
export const byMembersOfJob = allowing({ job: { is: ofMyCompany } });

export const companies = {
  companies: collection('Company', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection('Membership', {
    company: reference('companies', { reverse: 'memberships' }),
    user: string({ index: true }),
  }),
};

export default defineCollections({
  ...companies,
  jobs: collection(
    'Job',
    {
      company: reference('companies'),
      title: string(),
      notes: string(),
      contact: string(),
      floor: string(),
      duration: string(),
    },
    { access: byMembers },
  ),
  checks: collection(
    'Check',
    { job: reference('jobs', { onRemove: 'removeDependents' }), text: string() },
    { access: byMembersOfJob },
  ),
});

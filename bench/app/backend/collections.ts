/** Collections that differ in one feature each. The members of a workspace see and write their documents. */
import { claim, collection, defineCollections, reference, sequence, signedIn, string, webhook } from 'tideline';

const member = { memberships: { some: { userId: { eq: claim('sub') } } } };
const inMyWorkspace = signedIn({ workspace: { is: member } });
const rules = { access: { read: inMyWorkspace, create: inMyWorkspace } };
const fields = { workspace: reference('workspaces'), key: string(), title: string() };

export default defineCollections(
  {
    users: collection('User', { name: string() }),
    workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection('Membership', {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      user: reference('users'),
    }),
    notes: collection('Note', fields, rules),
    projects: collection('Project', { ...fields, key: string({ unique: true }) }, rules),
    issues: collection('Issue', { ...fields, number: sequence({ per: 'workspace' }) }, rules),
    comments: collection('Comment', fields, rules),
  },
  {
    sinks: {
      crm: webhook({
        collections: ['comments'],
        before: true,
        batch: 100,
        urlFrom: 'CRM_URL',
        secretFrom: 'CRM_SECRET',
      }),
    },
  },
);

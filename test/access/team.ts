/** The definitions of a team app with roles, as a file has them. */
export const teamDefinitions = `
import { claim, collection, defineCollections, email, enumeration, id, int, path, reference, role, setOf, signedIn, string } from 'tideline';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } } };
const owner = { memberships: { some: { userId: me, role: { eq: 'OWNER' } } } };
const byMember = signedIn({ workspace: { is: member } });
const byOwner = signedIn({ workspace: { is: owner } });
const parent = { required: true, mustExist: true, onRemove: 'removeDependents' };

export default defineCollections({
  users: collection('User', { name: string(), email: email({ read: signedIn({ _id: me }) }) }, {
    access: {
      read: [signedIn({ _id: me }), signedIn({ memberships: { some: { workspace: { is: member } } } })],
      create: signedIn({ _id: me }),
    },
  }),
  workspaces: collection('Workspace', { name: string(), founder: id({ onCreate: claim('sub') }) }, {
    access: { read: signedIn(member), create: signedIn },
  }),
  memberships: collection('Membership', {
    workspace: reference('workspaces', { ...parent, reverse: 'memberships' }),
    user: reference('users', { ...parent, reverse: 'memberships' }),
    role: enumeration('Role', ['OWNER', 'MEMBER']),
  }, {
    access: {
      read: byMember,
      create: [byOwner, signedIn({ userId: me, workspace: { is: { founder: me, memberships: { none: {} } } } })],
      update: signedIn({ workspace: { is: owner } }, { only: { set: ['role'] } }),
      remove: [byOwner, signedIn({ userId: me })],
    },
  }),
  issues: collection('Issue', {
    workspace: reference('workspaces', parent),
    title: string(),
    budget: int({ read: byOwner }),
    assignee: reference('memberships', { mustExist: true, onRemove: 'clear' }),
    watchers: setOf(id()),
    createdBy: id({ onCreate: claim('sub') }),
  }, {
    access: {
      read: byMember,
      create: byMember,
      update: [
        signedIn({ createdBy: me }, { only: { set: ['title', 'budget', 'assignee'] } }),
        signedIn({ workspace: { is: member } }, { only: { set: [path('watchers', claim('sub'))] } }),
      ],
      remove: [role('moderator'), signedIn({ workspace: { is: owner }, createdBy: me })],
    },
    // The tests edit issues at replicas that are cut off.
    merges: true,
    beforeCommit({ before, after, get }) {
      if (!after?.assignee || after.assignee === before?.assignee) return undefined;
      if (get('memberships', after.assignee)?.workspace === after.workspace) return undefined;
      return { code: 'NOT_A_MEMBER', field: 'assignee', message: 'choose a member of this workspace' };
    },
  }),
});`;

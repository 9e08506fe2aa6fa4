/** Your data, and who may use it. Each collection gets its own queries and mutations. */
import { boolean, claim, collection, dateTime, defineCollections, now, reference, signedIn, string } from 'tideline';
import { authCollections } from 'tideline/better-auth';
import { authOptions } from './server/auth.ts';

const me = { eq: claim('sub') };
const myTeam = { members: { some: { userId: me } } };
const inMyTeam = { organization: { is: myTeam } };
const byMember = signedIn(inMyTeam);
// A user has the claim `email` only once the address is verified.
const invitesMe = { email: { eq: claim('email') }, status: { eq: 'pending' } };

const collections = {
  // Only Better Auth writes these. It calls a team an organization.
  ...authCollections(authOptions, {
    users: { read: [signedIn({ _id: me }), signedIn({ members: { some: inMyTeam } })] },
    organizations: { read: [signedIn(myTeam), signedIn({ invitations: { some: invitesMe } })] },
    members: { read: byMember },
    invitations: { read: [byMember, signedIn(invitesMe)] },
  }),
  tasks: collection(
    'Task',
    {
      organization: reference('organizations', { required: true, reverse: 'tasks', onRemove: 'removeDependents' }),
      title: string({ required: true, maxLength: 200 }),
      isDone: boolean({ required: true, default: false }),
      createdAt: dateTime({ onCreate: now }),
    },
    {
      indexes: [['organization', 'createdAt']],
      access: { read: byMember, create: byMember, update: byMember, remove: byMember },
    },
  ),
};

// The schema has only the fields of your app, and a required field is never null in it.
export default defineCollections(collections, { api: { generic: false, nonNull: true } });

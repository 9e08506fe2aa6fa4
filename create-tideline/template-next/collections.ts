/** Your data, and who may use it. Each collection gets its own queries and mutations. */
import {
  attachment,
  boolean,
  claim,
  collection,
  dateTime,
  defineCollections,
  now,
  reference,
  signedIn,
  string,
} from 'tideline';
import { authCollections } from 'tideline/better-auth';
import { resolvers } from './resolvers.ts';
import { authOptions, socialProviders } from './server/auth.ts';

const me = { eq: claim('sub') };
const myTeam = { members: { some: { userId: me } } };
const inMyTeam = { organization: { is: myTeam } };
const byMember = signedIn(inMyTeam);
// Better Auth joins a member's roles with commas.
const manages = [{ role: { contains: 'owner' } }, { role: { contains: 'admin' } }];
const byManager = signedIn({ organization: { is: { members: { some: { userId: me, or: manages } } } } });
// A user has the claim `email` only once the address is verified.
const invitesMe = { email: { eq: claim('email') }, status: { eq: 'pending' } };

export const collections = {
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
      photo: attachment(),
      createdAt: dateTime({ onCreate: now }),
    },
    {
      indexes: [['organization', 'createdAt']],
      search: ['title'],
      access: { read: byMember, create: byMember, update: byMember, remove: byManager, history: byMember },
    },
  ),
};

export default defineCollections(collections, {
  history: { days: 30 },
  typeDefs: `
    extend type Task { photoUrl: String }
    extend type Query { socialProviders: [String!]! }
  `,
  resolvers,
  serverResolvers: { Query: { socialProviders: () => Object.keys(socialProviders()) } },
});

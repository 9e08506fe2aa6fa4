/** The team app that the console's tests look at: its members see the issues of their workspaces. */
import {
  attachment,
  boolean,
  claim,
  collection,
  counter,
  dateTime,
  defineCollections,
  email,
  enumeration,
  int,
  reference,
  setOf,
  signedIn,
  string,
} from 'tideline';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } } };
const owner = { memberships: { some: { userId: me, role: { eq: 'OWNER' } } } } as const;
const byMember = signedIn({ workspace: { is: member } });
const byOwner = signedIn({ workspace: { is: owner } });
const onMyIssue = signedIn({ issue: { is: { workspace: { is: member } } } });
const name = string({ required: true, maxLength: 100 });

export const collections = {
  users: collection(
    'User',
    { name, email: email({ read: signedIn({ _id: me }) }) },
    { access: { read: signedIn, history: signedIn } },
  ),
  workspaces: collection('Workspace', { name }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    {
      workspace: reference('workspaces', { required: true, reverse: 'memberships' }),
      user: reference('users', { required: true, reverse: 'memberships' }),
      role: enumeration('Role', ['OWNER', 'MEMBER'], { required: true }),
    },
    { access: { read: byMember, create: byOwner, update: byOwner, remove: byOwner } },
  ),
  issues: collection(
    'Issue',
    {
      title: string({ required: true, maxLength: 200 }),
      status: enumeration('Status', ['BACKLOG', 'TODO', 'IN_PROGRESS', 'DONE'], { required: true }),
      workspace: reference('workspaces', { required: true, reverse: 'issues' }),
      assignee: reference('users'),
      points: int(),
      votes: counter(),
      urgent: boolean(),
      labels: setOf(string()),
      due: dateTime(),
      description: string(),
      file: attachment(),
    },
    {
      search: ['title', 'description'],
      access: { read: byMember, create: byMember, update: byMember, remove: byOwner },
    },
  ),
  comments: collection(
    'Comment',
    { issue: reference('issues', { required: true, reverse: 'comments' }), text: string() },
    { access: { read: onMyIssue, create: onMyIssue } },
  ),
};

export default defineCollections(collections);

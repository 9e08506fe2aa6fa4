/** An issue tracker: the members of a workspace see and write its issues, and the comments on them. */
import {
  claim,
  collection,
  dateTime,
  defineCollections,
  enumeration,
  float,
  int,
  list,
  reference,
  signedIn,
  string,
} from 'tideline';

const member = { memberships: { some: { userId: { eq: claim('sub') } } } };
const inMyWorkspace = signedIn({ workspace: { is: member } });
const onMyIssue = signedIn({ issue: { is: { workspace: { is: member } } } });

export default defineCollections({
  users: collection('User', { name: string() }, { access: { read: signedIn } }),
  workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
  memberships: collection(
    'Membership',
    { workspace: reference('workspaces', { reverse: 'memberships' }), user: reference('users') },
    { access: { read: inMyWorkspace } },
  ),
  issues: collection(
    'Issue',
    {
      workspace: reference('workspaces', { reverse: 'issues' }),
      title: string(),
      description: string(),
      status: enumeration('Status', ['BACKLOG', 'TODO', 'DOING', 'DONE']),
      rank: float(),
      priority: int(),
      labels: list(string()),
      assignee: reference('users'),
      createdAt: dateTime(),
    },
    {
      indexes: [
        ['workspace', 'status', 'rank'],
        ['workspace', 'createdAt'],
        ['workspace', 'labels', 'createdAt'],
        ['assignee', 'createdAt'],
      ],
      search: ['title', 'description'],
      access: { read: inMyWorkspace, create: inMyWorkspace, update: inMyWorkspace },
    },
  ),
  comments: collection(
    'Comment',
    {
      issue: reference('issues', { reverse: 'comments' }),
      author: reference('users'),
      body: string(),
      createdAt: dateTime(),
    },
    { indexes: [['issue', 'createdAt']], access: { read: onMyIssue, create: onMyIssue } },
  ),
  /** Small documents without an index, for scans. */
  visits: collection('Visit', { page: string(), country: string(), milliseconds: int() }),
});

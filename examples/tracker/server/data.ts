/** The data, and who may do what. */
import {
  attachment,
  claim,
  collection,
  dateTime,
  email,
  enumeration,
  now,
  reference,
  sequence,
  setOf,
  signedIn,
  string,
} from 'tideline';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } } };
const owner = { memberships: { some: { userId: me, role: { eq: 'OWNER' } } } } as const;
const byMember = signedIn({ workspace: { is: member } });
const ownsWorkspace = { workspace: { is: owner } };
const byAuthor = signedIn({ authorId: me });
const myIssue = { is: { workspace: { is: member } } };
const onMyIssue = signedIn({ issue: myIssue });
const onMyText = signedIn({ text: myIssue });
// Owners cannot demote or remove themselves, so a workspace keeps an owner.
const ofOtherMember = { ...ownsWorkspace, userId: { ne: claim('sub') } };

const name = string({ required: true, minLength: 1, maxLength: 100 });
const text = string({ maxLength: 10_000 });
const role = enumeration('Role', ['OWNER', 'MEMBER'], { required: true });
const author = reference('users', { onCreate: claim('sub') });
const createdAt = dateTime({ onCreate: now });
const parent = { required: true, onRemove: 'removeDependents' } as const;
const editable = ['title', 'status', 'rank', 'labels', 'assignee'] as const;

export const collections = {
  // An account and its user have the same `_id`.
  accounts: collection('Account', { salt: string(), hash: string() }, { api: false }),
  users: collection(
    'User',
    { name, email: email({ unique: true, read: signedIn({ _id: me }) }) },
    { access: { read: [signedIn({ _id: me }), signedIn({ memberships: { some: { workspace: { is: member } } } })] } },
  ),
  workspaces: collection(
    'Workspace',
    { name, founder: author },
    { strict: true, access: { read: signedIn(member), create: signedIn } },
  ),
  memberships: collection(
    'Membership',
    {
      workspace: reference('workspaces', { ...parent, reverse: 'memberships' }),
      user: reference('users', { onCreate: claim('sub'), reverse: 'memberships' }),
      role,
      // Unique, so an invitation admits one person, even if two accept it at different replicas.
      invitation: string({ unique: true }),
      createdAt,
    },
    {
      unique: [['workspace', 'user']],
      strict: true,
      access: {
        read: byMember,
        // Everybody but the founder joins through `acceptInvitation`.
        create: signedIn({ role: { eq: 'OWNER' }, workspace: { is: { founderId: me, memberships: { none: {} } } } }),
        update: signedIn(ofOtherMember, { only: { set: ['role'] } }),
        remove: [signedIn(ofOtherMember), signedIn({ userId: me, role: { eq: 'MEMBER' } })],
      },
    },
  ),
  // The `_id` is the hash of a secret code. The invitation is to the workspace of its inviter.
  invitations: collection(
    'Invitation',
    { inviter: reference('memberships', parent), note: name, role, until: dateTime({ required: true, expires: true }) },
    {
      strict: true,
      access: {
        read: signedIn({ inviter: { is: ownsWorkspace } }),
        create: signedIn({ inviter: { is: { userId: me, role: { eq: 'OWNER' } } } }),
        remove: signedIn, // As always, only those who may read it.
      },
    },
  ),
  issues: collection(
    'Issue',
    {
      workspace: reference('workspaces', parent),
      number: sequence({ per: 'workspace' }),
      title: string({ required: true, minLength: 1, maxLength: 200 }),
      // The author writes the first description. After that, a sink copies what people type in `textUpdates`.
      description: text,
      descriptionState: string({ write: [] }),
      status: enumeration('Status', ['BACKLOG', 'TODO', 'IN_PROGRESS', 'DONE'], { required: true }),
      rank: string({ required: true, maxLength: 1000, pattern: /^[A-Za-z][0-9A-Za-z]+$/ }),
      labels: setOf(string({ minLength: 1, maxLength: 30 })),
      assignee: reference('memberships', { mustExist: true, onRemove: 'clear' }),
      author,
      createdAt,
      updatedAt: dateTime({ onWrite: now }),
    },
    {
      search: ['title', 'labels', 'description'],
      strict: true,
      access: {
        read: byMember,
        create: byMember,
        update: signedIn({ workspace: { is: member } }, { only: { set: editable, remove: editable } }),
        remove: [signedIn(ownsWorkspace), byAuthor],
        // The activity of an issue shows the edits of all members.
        history: byMember,
      },
      beforeCommit({ before, after, get }) {
        if (!after?.assignee || after.assignee === before?.assignee) return undefined;
        if (get('memberships', after.assignee)?.workspace === after.workspace) return undefined;
        return { code: 'NOT_A_MEMBER', field: 'assignee', message: 'choose a member of this workspace' };
      },
    },
  ),
  // The edits of descriptions, in the format of Yjs. An editor replaces many by one, so members may remove them.
  textUpdates: collection(
    'TextUpdate',
    { text: reference('issues', parent), update: string({ required: true, maxLength: 1_000_000 }) },
    { strict: true, access: { read: onMyText, create: onMyText, remove: onMyText } },
  ),
  comments: collection(
    'Comment',
    { issue: reference('issues', { ...parent, reverse: 'comments' }), text, author, createdAt },
    { strict: true, access: { read: onMyIssue, create: onMyIssue, remove: byAuthor } },
  ),
  uploads: collection(
    'Upload',
    { issue: reference('issues', { ...parent, reverse: 'uploads' }), file: attachment(), author, createdAt },
    { strict: true, access: { read: onMyIssue, create: onMyIssue, remove: byAuthor } },
  ),
};

export type Collections = typeof collections;

/** The whole backend: the data, who may do what, accounts, invitations and mail. */
import { createHash, randomUUID, scrypt, timingSafeEqual } from 'node:crypto';
import { GraphQLError } from 'graphql';
import {
  attachment,
  claim,
  collection,
  dateTime,
  defineCollections,
  email,
  enumeration,
  now,
  reference,
  sequence,
  setOf,
  signedIn,
  sink,
  string,
} from 'tideline';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } } };
const owner = { memberships: { some: { userId: me, role: { eq: 'OWNER' } } } } as const;
const byMember = signedIn({ workspace: { is: member } });
const ownsWorkspace = { workspace: { is: owner } };
const byAuthor = signedIn({ authorId: me });
const onMyIssue = signedIn({ issue: { is: { workspace: { is: member } } } });
// Owners cannot demote or remove themselves, so a workspace keeps an owner.
const ofOtherMember = { ...ownsWorkspace, userId: { ne: claim('sub') } };

const name = string({ required: true, minLength: 1, maxLength: 100 });
const text = string({ maxLength: 10_000 });
const role = enumeration('Role', ['OWNER', 'MEMBER'], { required: true });
const author = reference('users', { onCreate: claim('sub') });
const createdAt = dateTime({ onCreate: now });
const parent = { required: true, onRemove: 'removeDependents' } as const;
const editable = ['title', 'description', 'status', 'rank', 'labels', 'assignee'] as const;

const collections = {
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
      description: text,
      status: enumeration('Status', ['BACKLOG', 'TODO', 'IN_PROGRESS', 'DONE'], { required: true }),
      rank: string({ required: true, maxLength: 1000, pattern: /^[A-Za-z][0-9A-Za-z]+$/ }),
      labels: setOf(string({ minLength: 1, maxLength: 30 })),
      assignee: reference('memberships', { mustExist: true, onRemove: 'clear' }),
      author,
      createdAt,
      updatedAt: dateTime({ onWrite: now }),
    },
    {
      indexes: [['workspace', 'rank']],
      search: ['title', 'description', 'labels'],
      strict: true,
      access: {
        read: byMember,
        create: byMember,
        update: signedIn({ workspace: { is: member } }, { only: { set: editable, remove: editable } }),
        remove: [signedIn(ownsWorkspace), byAuthor],
      },
      beforeCommit({ before, after, get }) {
        if (!after?.assignee || after.assignee === before?.assignee) return undefined;
        if (get('memberships', after.assignee)?.workspace === after.workspace) return undefined;
        return { code: 'NOT_A_MEMBER', field: 'assignee', message: 'choose a member of this workspace' };
      },
    },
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

const required = { required: true } as const;
const refusal = (code: string, message: string) => new GraphQLError(message, { extensions: { code } });
const hashOf = (password: string, salt: string) =>
  new Promise<Buffer>((resolve, reject) =>
    scrypt(password.normalize(), salt, 32, { p: 5 }, (error, hash) => (error ? reject(error) : resolve(hash))),
  );

export default defineCollections(collections, {
  sinks: {
    mail: sink({
      collections: ['issues'],
      before: true,
      handle({ changes, subject }, { get }) {
        for (const { before, after } of changes) {
          if (!after?.assignee || after.assignee === before?.assignee) continue;
          const userId = get('memberships', after.assignee)?.user;
          const user = userId && userId !== subject && get('users', userId);
          // Call your mail service here.
          if (user) console.log(`Mail to ${user.email}: #${after.number} ${JSON.stringify(after.title)} is yours`);
        }
      },
    }),
  },
  extend(builder, { asAdmin, issueToken, reader, transaction }) {
    builder.mutationFields((t) => ({
      signUp: t.string({
        args: { name: t.arg.string(required), email: t.arg.string(required), password: t.arg.string(required) },
        extensions: { cost: 10_000 },
        async resolve(_, { name, email, password }, context) {
          if (password.length < 8) throw refusal('WEAK_PASSWORD', 'Use a password of 8 characters or more.');
          const salt = randomUUID();
          const hash = (await hashOf(password, salt)).toString('hex');
          const user = transaction(asAdmin(context), ({ upsert }) =>
            upsert('users', { _id: upsert('accounts', { salt, hash })._id, name, email: email.toLowerCase() }),
          );
          return issueToken({ sub: user._id });
        },
      }),
      signIn: t.string({
        args: { email: t.arg.string(required), password: t.arg.string(required) },
        extensions: { cost: 10_000 },
        async resolve(_, { email, password }, context) {
          const { find, get } = reader(asAdmin(context));
          const [user] = await find('users', { where: { email: { eq: email.toLowerCase() } } });
          const account = user && get('accounts', user._id);
          const hash = await hashOf(password, account?.salt ?? '');
          const isRight = account?.hash && timingSafeEqual(hash, Buffer.from(account.hash, 'hex'));
          if (!isRight) throw refusal('WRONG_PASSWORD', 'The email or the password is wrong.');
          return issueToken({ sub: account._id });
        },
      }),
      acceptInvitation: t.field({
        type: 'Membership',
        args: { code: t.arg.string(required) },
        resolve: (_, { code }, context) =>
          transaction(asAdmin(context), ({ get, remove, upsert }) => {
            const invitation = createHash('sha256').update(code).digest('hex');
            const [user, found] = [context.principal.subject, get('invitations', invitation)];
            // The site removes an expired invitation within a minute, not at once.
            const inviter =
              found?.inviter && Date.parse(found.until ?? '') > Date.now() && get('memberships', found.inviter);
            if (!user || !inviter || inviter.role !== 'OWNER')
              throw refusal('NOT_INVITED', 'This invitation has expired, or was used or revoked.');
            remove('invitations', invitation);
            return upsert('memberships', { workspace: inviter.workspace, user, role: found.role, invitation });
          }),
      }),
    }));
  },
});

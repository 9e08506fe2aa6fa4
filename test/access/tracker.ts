/** An issue tracker whose memberships are a collection, and replicas of it without I/O. */
import { GuardedReader } from '../../access/guarded-reader.ts';
import { GuardedWriter } from '../../access/guarded-writer.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import {
  attachment,
  claim,
  collection,
  enumeration,
  id,
  int,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { Site, SiteReplica, settleAll } from '../replica/query/site.ts';
import { person } from './rights.ts';

const me = { eq: claim('sub') };
const member = { memberships: { some: { userId: me } }, bans: { none: { user: me } } };
const owner = { memberships: { some: { userId: me, role: { eq: 'OWNER' } } } };
const inMyWorkspace = signedIn({ workspace: { is: member } });
const byOwner = signedIn({ workspace: { is: owner } });
const ofMyIssue = signedIn({ issue: { is: { workspace: { is: member } } } });
const asFirstMember = signedIn({ userId: me, workspace: { is: { founder: me, memberships: { none: {} } } } });

export const tracker = checkDefinitions({
  users: collection(
    'User',
    { name: string() },
    {
      access: {
        read: [signedIn({ _id: me }), signedIn({ memberships: { some: { workspace: { is: member } } } })],
        create: signedIn({ _id: me }),
      },
    },
  ),
  workspaces: collection(
    'Workspace',
    { name: string(), founder: id() },
    {
      access: {
        read: signedIn(member),
        create: signedIn({ founder: me }),
        update: signedIn(owner, { only: { set: ['name'] } }),
        remove: signedIn(owner),
      },
    },
  ),
  memberships: collection(
    'Membership',
    {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      user: reference('users', { reverse: 'memberships' }),
      role: enumeration('Role', ['OWNER', 'MEMBER']),
    },
    {
      access: {
        read: inMyWorkspace,
        create: [byOwner, asFirstMember],
        update: byOwner,
        remove: [byOwner, signedIn({ userId: me })],
      },
    },
  ),
  bans: collection('Ban', {
    workspace: reference('workspaces', { reverse: 'bans' }),
    user: id({ read: role('moderator') }),
    reason: string(),
  }),
  issues: collection(
    'Issue',
    { workspace: reference('workspaces', { reverse: 'issues' }), title: string(), photo: attachment() },
    { access: { read: inMyWorkspace, create: inMyWorkspace, update: inMyWorkspace, remove: byOwner } },
  ),
  comments: collection(
    'Comment',
    { issue: reference('issues', { reverse: 'comments' }), author: id({ index: true }), at: int({ index: true }) },
    { access: { read: ofMyIssue, create: ofMyIssue, update: ofMyIssue } },
  ),
});

export const noCounters = () => false;

/** By collection, then by `_id`. */
export type Documents = Readonly<Record<string, Readonly<Record<string, ValueObject>>>>;

/** Writes whatever the rules say. */
export function put(replica: SiteReplica, documents: Documents): void {
  for (const [name, byId] of Object.entries(documents))
    replica.write((view) => {
      for (const [key, fields] of Object.entries(byId)) view.upsert(name, key, fields, 'MERGE', noCounters);
    });
}

/** Two replicas, which hear of each other only when they settle. */
export function openSite(definitions: Definitions = tracker, indexes = definitions.indexes) {
  const site = new Site();
  const open = (origin: string) => new SiteReplica(site, origin, { indexes });
  const [a, b] = [open('a.aaaaaaaa'), open('b.bbbbbbbb')];
  const rightsOf = rightsByRules(definitions);
  return {
    a,
    b,
    settle: () => settleAll(site, [a, b]),
    readerOf: (user: string, at = a) => new GuardedReader(at.state.durable, rightsOf(person(user)), user),
    /** Drops a transaction that the rules refuse. */
    writeAs: (user: string, at: SiteReplica, request: (writer: GuardedWriter) => unknown) =>
      at.write((view) => request(new GuardedWriter(view, rightsOf(person(user)), user))),
  };
}

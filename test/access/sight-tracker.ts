/** A small issue tracker under rules that follow references, and random histories of writes to it. */
import * as fc from 'fast-check';
import type { Rights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import { boolean, claim, collection, int, reference, signedIn, string } from '../../definitions/language.ts';
import type { Replica } from '../../replica/replica.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { person } from './rights.ts';

const me = { eq: claim('sub') };

/** Conditions on a workspace. */
const conditions = {
  member: { memberships: { some: { userId: me } } },
  editor: { memberships: { some: { userId: me, role: { eq: 'editor' } } } },
  'not banned': { isOpen: { eq: true }, memberships: { none: { userId: me, role: { eq: 'banned' } } } },
  open: { isOpen: { eq: true } },
};

export type RuleName = keyof typeof conditions;
export const ruleNames = ['member', 'editor', 'not banned', 'open'] as const satisfies readonly RuleName[];

/**
 * An issue is seen in the workspaces that meet the condition, and by its owner; a comment is seen with its issue.
 * @param hasMasks whether editors alone see budgets, owners alone notes, and each user only their own role
 */
export function trackerWith(name: RuleName, hasMasks = false) {
  const issue = { or: [{ workspace: { is: conditions[name] } }, { owner: me }] };
  const inWorkspace = { workspace: { is: conditions[name] } };
  const seenIssue = name === 'member' ? inWorkspace : issue;
  const only = (where: object) => (hasMasks ? { read: signedIn(where) } : {});
  const ofEditors = { workspace: { is: conditions.editor } };
  const all = { access: { read: signedIn } };
  return checkDefinitions({
    users: collection('User', { name: string() }),
    workspaces: collection('Workspace', { name: string(only(conditions.editor)), isOpen: boolean() }, all),
    memberships: collection(
      'Membership',
      {
        workspace: reference('workspaces', { reverse: 'memberships' }),
        user: reference('users'),
        role: string(only({ userId: me })),
      },
      { access: { read: signedIn(inWorkspace) } },
    ),
    issues: collection(
      'Issue',
      {
        workspace: reference('workspaces', { reverse: 'issues' }),
        owner: string(),
        rank: int(),
        budget: int({ index: hasMasks, ...only(ofEditors) }),
        note: int(only({ owner: me })),
      },
      { indexes: [['workspace', 'rank']], access: { read: signedIn(seenIssue) } },
    ),
    comments: collection(
      'Comment',
      {
        issue: reference('issues', { reverse: 'comments' }),
        rank: int({ index: true }),
        budget: int(only({ issue: { is: ofEditors } })),
      },
      { access: { read: signedIn({ issue: { is: seenIssue } }) } },
    ),
    pins: collection('Pin', { comment: reference('comments') }, all),
  });
}

export const rightsIn = (definitions: ReturnType<typeof trackerWith>, subject = 'ann'): Rights =>
  rightsByRules(definitions)(person(subject));

export interface Write {
  readonly collection: string;
  readonly id: string;
  /** Merged into the document; undefined removes it. */
  readonly fields: object | undefined;
}

export const put = (collection: string, id: string, fields?: object): Write => ({ collection, id, fields });

/** @param fieldsOf those of the document with a number */
export const many = (collection: string, name: string, count: number, fieldsOf: (at: number) => object) =>
  Array.from({ length: count }, (_, at) => put(collection, `${name}${at}`, fieldsOf(at)));

/** One transaction. */
export async function commit(replica: Replica, writes: readonly Write[]): Promise<void> {
  const transaction = replica.begin();
  try {
    transaction.request((writer) => {
      for (const { collection, id, fields } of writes) {
        if (fields === undefined) writer.remove(collection, id);
        else writer.upsert(collection, id, objectFromJson(fields, 'document'), 'MERGE', () => false);
      }
      return [];
    });
    await replica.commit(transaction);
  } finally {
    transaction.close();
  }
}

const workspace = fc.constantFrom('w1', 'w2');
const issue = fc.constantFrom('i1', 'i2', 'i3');
const user = fc.constantFrom('ann', 'ann', 'bob');
const rank = fc.nat(2);

function writeTo(name: string, id: fc.Arbitrary<string>, model: Record<string, fc.Arbitrary<unknown>>) {
  const whole = fc.record(model, { noNullPrototype: true });
  const part = fc.record(model, { requiredKeys: [], noNullPrototype: true });
  const fields = fc.oneof({ weight: 2, arbitrary: whole }, { weight: 2, arbitrary: part }, fc.constant(undefined));
  return fc.record({ collection: fc.constant(name), id, fields });
}

const memberships = { workspace, user, role: fc.constantFrom('editor', 'guest', 'banned') };
const write: fc.Arbitrary<Write> = fc.oneof(
  writeTo('workspaces', workspace, { name: user, isOpen: fc.boolean() }),
  { weight: 3, arbitrary: writeTo('memberships', fc.constantFrom('m1', 'm2', 'm3'), memberships) },
  {
    weight: 2,
    arbitrary: writeTo('issues', issue, {
      workspace,
      rank,
      budget: rank,
      note: rank,
      owner: fc.constantFrom('ann', 'bob', 'cy'),
    }),
  },
  { weight: 2, arbitrary: writeTo('comments', fc.constantFrom('c1', 'c2', 'c3', 'c4'), { issue, rank, budget: rank }) },
);

export const transactions = fc.uniqueArray(write, { minLength: 1, maxLength: 3, selector: ({ id }) => id });

/** Ann sees the first workspace under each rule, and not the second. */
export const beginning: readonly Write[] = [
  put('workspaces', 'w1', { isOpen: true }),
  put('workspaces', 'w2', { isOpen: false }),
  put('memberships', 'm1', { workspace: 'w1', user: 'ann', role: 'editor' }),
  put('issues', 'i1', { workspace: 'w1', rank: 0, budget: 2 }),
  put('issues', 'i2', { workspace: 'w1', rank: 1, budget: 1 }),
  put('issues', 'i3', { workspace: 'w2', rank: 1, budget: 1 }),
  ...['i1', 'i1', 'i2', 'i3'].map((id, at) => put('comments', `c${at + 1}`, { issue: id, rank: at % 3 })),
  put('pins', 'p1', { comment: 'c1' }),
  put('pins', 'p4', { comment: 'c4' }),
];

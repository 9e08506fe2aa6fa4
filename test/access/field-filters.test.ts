/** Fields that exist only in the documents that match a filter, through the API. */
import { existsSync } from 'node:fs';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import { GuardedReader } from '../../access/guarded-reader.ts';
import { rightsByRules } from '../../access/rules.ts';
import type { PastChange } from '../../access/seen-change.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  attachment,
  claim,
  collection,
  int,
  map,
  reference,
  role,
  setOf,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import { writtenDocument } from '../resolvers/written-document.ts';
import { type Api, type Asking, idsAt, openApi, textAt } from '../schema/api.ts';
import { operator, person } from './rights.ts';
import { commit, put } from './sight-tracker.ts';

const me = { eq: claim('sub') };
const ofOwners = { workspace: { is: { memberships: { some: { user: me, role: { eq: 'OWNER' } } } } } };
const forOwners = { read: signedIn(ofOwners) };
const forAuthor = { read: [signedIn({ author: me }), role('auditor')] };
const open = { access: { read: signedIn, create: signedIn, update: signedIn } };

const definitionsWith = (index: boolean) =>
  checkDefinitions({
    workspaces: collection('Workspace', { name: string() }, open),
    memberships: collection('Membership', {
      workspace: reference('workspaces', { reverse: 'memberships' }),
      user: string(),
      role: string(),
    }),
    issues: collection(
      'Issue',
      {
        workspace: reference('workspaces'),
        author: string(),
        title: string(),
        budget: int({ index, ...forOwners }),
        tags: setOf(string(), { index, ...forOwners }),
        blocker: reference('issues', { reverse: 'blocked', ...forOwners }),
        file: attachment(forOwners),
        note: string({ required: true, default: '', ...forAuthor }),
        contact: map({ name: string(), phone: string(forAuthor) }),
        priority: int({ write: signedIn(ofOwners) }),
        reviewer: string({ write: signedIn({ before: { author: me }, after: true }) }),
      },
      { search: ['note', 'title'], indexes: index ? [['workspace', 'budget']] : [], ...open },
    ),
  });

const contact = { name: 'Cy', phone: '1' };
/** Ann owns the first workspace, and wrote `b` and `c`. */
const documents = [
  put('workspaces', 'one', {}),
  put('workspaces', 'two', {}),
  put('memberships', 'ann', { workspace: 'one', user: 'ann', role: 'OWNER' }),
  put('memberships', 'bob', { workspace: 'two', user: 'bob', role: 'OWNER' }),
  put('issues', 'a', {
    workspace: 'one',
    author: 'bob',
    title: 'red',
    note: 'red fox',
    budget: 3,
    blocker: 'd',
    contact,
  }),
  put('issues', 'b', { workspace: 'one', author: 'ann', title: 'fox', note: 'red', budget: 1, contact }),
  put('issues', 'c', { workspace: 'two', author: 'ann', title: 'red fox', note: '', budget: 2, blocker: 'd' }),
  put('issues', 'd', { workspace: 'two', author: 'bob', title: 'owl', note: 'red', budget: 3 }),
];

const parentFolder = existsSync('/dev/shm') ? { parentFolder: '/dev/shm' } : {};
let api: Api;
let ann: Asking;

function openSite(hasIndexes: boolean): void {
  const definitions = definitionsWith(hasIndexes);
  beforeEach(async () => {
    api = await openApi(definitions, { rightsOf: rightsByRules(definitions), ...parentFolder });
    ann = api.as(person('ann'));
    await commit(api.replica, documents);
  });
  afterEach(() => api[Symbol.asyncDispose]());
}

const ids = async (given: string) => idsAt(await ann.run(`{ issues(${given}) { nodes { _id } } }`), 'issues.nodes');
const genericIds = async (where: string) =>
  idsAt(await ann.run(`{ documents(collection: "issues", where: ${where}) { nodes { _id } } }`), 'documents.nodes');
const update = (id: string, set: string) => `mutation { updateIssue(id: "${id}", set: ${set}) { issue { note } } }`;
const asAdmin = (mutation: string) => api.as(operator).run(mutation);
const annOwns = (workspace: string) => commit(api.replica, [put('memberships', 'ann', { workspace })]);

describe.each([
  ['with', true],
  ['without', false],
])('a field with a filter in `read`, %s indexes,', (_, hasIndexes) => {
  openSite(hasIndexes);

  it('A15: is absent for documents, filters and references where the filter does not hold', async () => {
    expect(await ann.run('{ issues { nodes { budget note contact { phone } blocker { _id } } } }')).toEqual({
      issues: {
        nodes: [
          { budget: 3, note: null, contact: { phone: null }, blocker: { _id: 'd' } },
          { budget: 1, note: 'red', contact: { phone: '1' }, blocker: null },
          { budget: null, note: '', contact: null, blocker: null },
          { budget: null, note: null, contact: null, blocker: null },
        ],
      },
    });
    expect(await ids('where: { budget: { eq: 3 } }')).toBe('a');
    expect(await ids('where: { budget: { ne: 3 } }')).toBe('b');
    expect(await ids('where: { not: { budget: { eq: 3 } } }')).toBe('bcd');
    expect(await ids('where: { budget: { exists: false } }')).toBe('cd');
    expect(await ids('where: { blocker: { is: { title: { eq: "owl" } } } }')).toBe('a');
    expect(await ids('where: { blocked: { some: { author: { eq: "ann" } } } }')).toBe('');
    expect(idsAt(await ann.run('{ issue(id: "d") { blocked { nodes { _id } } } }'), 'issue.blocked.nodes')).toBe('a');
    expect(await genericIds('{ path: "contact", eq: { name: "Cy" } }')).toBe('a');
    expect(await genericIds('{ path: "contact", eq: { name: "Cy", phone: "1" } }')).toBe('b');
    const updated = 'updateIssues(where: { budget: { gte: 2 } }, set: { title: "dear" }) { issues { _id } }';
    expect(idsAt(await ann.run(`mutation { ${updated} }`), 'updateIssues.issues')).toBe('a');
  });

  it('is absent for orders, cursors, groups and relevance', async () => {
    expect(await ids('orderBy: [{ budget: ASC }]')).toBe('cdba');
    expect(await ids('orderBy: [{ budget: DESC }], first: 2, offset: 1')).toBe('bc');
    const page = await ann.run('{ issues(orderBy: [{ budget: ASC }], first: 1) { pageInfo { endCursor } } }');
    const cursor = textAt(page, 'issues.pageInfo.endCursor');
    expect(JSON.parse(Buffer.from(cursor, 'base64url').toString()).slice(1)).toEqual(['c', [null]]);
    expect(await ids(`orderBy: [{ budget: ASC }], after: "${cursor}"`)).toBe('dba');
    expect(await ids('search: "red"')).toBe('bac');
    expect(await ids('search: "red fox"')).toBe('bc');
    await asAdmin('mutation { updateIssues(where: {}, all: true, add: { tags: ["x"] }) { issues { _id } } }');
    expect(await ids('where: { tags: { contains: "x" } }')).toBe('ab');
    const groups = (field: string) =>
      `${field}: aggregate(collection: "issues", groupBy: ["${field}"]) { groups { key count } }`;
    expect(
      await ann.run(`{ issuesAggregate { groups { budget { sum max } } } ${groups('budget')} ${groups('tags')} }`),
    ).toEqual({
      issuesAggregate: { groups: [{ budget: { sum: 4, max: 3 } }] },
      budget: {
        groups: [
          { key: [null], count: 2 },
          { key: [1], count: 1 },
          { key: [3], count: 1 },
        ],
      },
      tags: {
        groups: [
          { key: [null], count: 2 },
          { key: ['x'], count: 2 },
        ],
      },
    });
  });
});

describe('a field with a filter', () => {
  openSite(true);

  it('makes no event while it is hidden, and one in the transaction that shows or hides it', async () => {
    const live = 'subscription { issues(orderBy: [{ budget: DESC }], first: 2) { nodes { _id budget } } }';
    await using issues = await ann.subscribe(live);
    await using ofBob = await api.as(person('bob')).subscribe(live);
    await using feed = await ann.subscribe('subscription { transactions { changes { _id kind paths } } }');
    const changes = `query ($after: CausalToken) {
      changes(collection: "issues", after: $after) { token documents { _id budget: at(path: "budget") } } }`;
    const nodes = (budgets: object) => Object.entries(budgets).map(([_id, budget]) => ({ _id, budget }));
    expect(await issues.next()).toEqual({ issues: { nodes: nodes({ a: 3, b: 1 }) } });
    expect(await ofBob.next()).toEqual({ issues: { nodes: nodes({ d: 3, c: 2 }) } });
    const after = textAt(await ann.run(changes), 'changes.token');

    await asAdmin(update('c', '{ budget: 9 }'));
    await asAdmin(
      'mutation { upsertIssue(issue: { _id: "a", note: "new", contact: { phone: "2" } }) { issue { _id } } }',
    );
    expect(await ofBob.next()).toEqual({ issues: { nodes: nodes({ c: 9, d: 3 }) } });
    expect(await ann.run(changes, { after })).toMatchObject({ changes: { documents: [] } });
    await annOwns('two');

    expect(await issues.next()).toEqual({ issues: { nodes: nodes({ c: 9, d: 3 }) } });
    const turned = { a: ['budget', 'blocker'], b: ['budget'], c: ['budget', 'blocker'], d: ['budget'] };
    expect(await feed.next()).toEqual({
      transactions: { changes: Object.entries(turned).map(([_id, paths]) => ({ _id, kind: 'UPSERTED', paths })) },
    });
    expect(await ann.run(changes, { after })).toMatchObject({
      changes: { documents: nodes({ a: null, b: null, c: 9, d: 3 }) },
    });
  });

  it('lends its attachment only to those who see it', async () => {
    const upload = 'mutation ($file: File!) { uploadAttachment(file: $file) { id } }';
    const id = textAt(await api.as(operator).run(upload, { file: await api.file('plan') }), 'uploadAttachment.id');
    await asAdmin(update('c', `{ file: "${id}" }`));
    const read = `{ attachment(id: "${id}") { size } }`;

    expect(await ann.run(read)).toEqual({ attachment: null });
    await annOwns('two');
    expect(await ann.run(read)).toEqual({ attachment: { size: 4 } });
  });

  it('in `read` is written only where it exists, before and after, whatever its value is', async () => {
    await ann.run(update('a', '{ budget: 4 }'));
    const refusal = await ann.refused(update('c', '{ budget: 7 }'));
    expect(refusal).toMatchObject({ code: 'FORBIDDEN', message: expect.stringContaining('you may not write budget') });
    expect(await ann.refused('mutation { upsertIssue(issue: { _id: "c", budget: 2 }) { issue { _id } } }')).toEqual(
      refusal,
    );
    expect(await ann.refused(update('c', '{ budget: 7, workspace: "one" }'))).toEqual(refusal);
    expect(await ann.refused(update('a', '{ budget: 7, workspace: "two" }'))).toEqual(refusal);
    const create = (workspace: string) =>
      `mutation { upsertIssue(issue: { workspace: "${workspace}", budget: 1 }) { issue { budget } } }`;
    expect(await ann.refused(create('two'))).toEqual(refusal);
    expect(await ann.run(create('one'))).toEqual({ upsertIssue: { issue: { budget: 1 } } });
    expect((await ann.refused(update('a', '{ contact: { name: "Di" } }'))).message).toBe(
      'you may not write contact.phone: write the other fields of contact one by one; contact.phone.read.0 fails on author; contact.phone.read.1 needs the role auditor',
    );
  });

  it('keeps its value if a write hides it from the writer, also if it is required', async () => {
    expect(await ann.run(update('b', '{ author: "bob" }'))).toEqual({ updateIssue: { issue: { note: null } } });
    expect(await api.as(person('bob')).run('{ issue(id: "b") { note } }')).toEqual({ issue: { note: 'red' } });
  });

  it('in `write` must hold before and after the write, or as its two sides say', async () => {
    const refused = async (id: string, set: string) => (await ann.refused(update(id, set))).message;
    await ann.run(update('a', '{ priority: 1 }'));
    expect(await refused('c', '{ priority: 1, workspace: "one" }')).toContain('priority.write fails on workspace');
    expect(await refused('a', '{ priority: 2, workspace: "two" }')).toContain('priority.write fails on workspace');
    expect(await refused('a', '{ reviewer: "cy" }')).toContain('reviewer.write fails on author before the write');
    await ann.run(update('b', '{ reviewer: "cy", author: "bob" }'));

    // An upsert of the whole document is judged by what it changes.
    await annOwns('two');
    await ann.run('mutation { upsertIssue(issue: { _id: "a", title: "new", priority: 1 }) { issue { _id } } }');
  });

  it('is judged in a past change by the values of that time', () => {
    using view = api.replica.read();
    const reader = new GuardedReader(view, rightsByRules(definitionsWith(true))(person('ann')), 'ann');
    const seen = (before: object, after: object, paths: PastChange['paths']) => {
      const [was, is] = [before, after].map((fields) => writtenDocument('issues', 'gone', fields));
      const change = reader.seenChange(
        { collection: 'issues', kind: 'updated', paths, before: was, after: is },
        Number.POSITIVE_INFINITY,
      );
      return change && [change.paths, ...[change.before, change.after].map((one) => one && documentValue(one.state))];
    };

    expect(seen({ workspace: 'two', budget: 1 }, { workspace: 'two', budget: 2 }, ['budget'])).toBeUndefined();
    expect(seen({ workspace: 'two', budget: 1 }, { workspace: 'one', budget: 1 }, ['workspace'])).toEqual([
      ['workspace', 'budget'],
      { workspace: 'two' },
      { workspace: 'one', budget: 1 },
    ]);
  });
});

it('A filter of a field is checked at the start, like that of a rule', () => {
  const notes = collection('Note', {
    text: string({ read: [signedIn, signedIn({ auther: me })], write: signedIn(true, { only: { set: ['text'] } }) }),
    author: string({ read: signedIn({ before: true, after: true }) }),
  });

  expect(() => checkDefinitions({ notes })).toThrow(
    [
      'collection "notes", field text: read.1: the field auther is not defined: did you mean author?',
      'collection "notes", field text: write: only is for rules of update',
      'collection "notes", field author: read: before and after are for rules of update',
    ].join('\n'),
  );
});

/** `mustExist`, `strict` and what `beforeCommit` knows, for members of a team. */
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import {
  collection,
  defineCollections,
  json,
  list,
  map,
  mapOf,
  reference,
  role,
  setOf,
  string,
} from '../../../definitions/language.ts';
import { byMembers, openTeams, teams, updateOf, upsertOf } from './team.ts';

let beforeWrite = async () => {};

const definitions = defineCollections(
  {
    ...teams,
    issues: collection(
      'Issue',
      {
        team: reference('teams'),
        title: string(),
        parent: reference('issues', { mustExist: true }),
        links: setOf(reference('issues', { mustExist: true })),
      },
      { access: byMembers },
    ),
    forms: collection(
      'Form',
      {
        team: reference('teams'),
        title: string(),
        salary: string({ read: role('staff') }),
        heading: string({ was: 'caption' }),
        size: map({ width: string() }),
        rows: list(map({ label: string() })),
        byKey: mapOf(map({ label: string() })),
        any: json(),
      },
      { strict: true, access: byMembers },
    ),
    tasks: collection(
      'Task',
      { team: reference('teams'), assignee: reference('users') },
      {
        access: byMembers,
        beforeCommit({ after, principal, get }) {
          if (after?.assignee == null) return undefined;
          const seat = get<typeof teams.seats>('seats', after.assignee);
          if (seat?.team === after.team) return undefined;
          return { code: 'NO_MEMBER', message: `${principal.subject} chose somebody of ${seat?.team}` };
        },
      },
    ),
  },
  {
    extend(builder, { transaction, asAdmin }) {
      builder.mutationField('file', (t) =>
        t.field({
          type: 'Issue',
          args: { parent: t.arg.id({ required: true }), asAdmin: t.arg.boolean() },
          async resolve(_, args, context) {
            await beforeWrite();
            const issue = { team: 'red', parent: args.parent };
            return transaction(args.asAdmin ? asAdmin(context) : context, (writer) => writer.upsert('issues', issue));
          },
        }),
      );
    },
  },
);

let site: Awaited<ReturnType<typeof openTeams>>;
beforeAll(async () => {
  site = await openTeams(definitions);
});
afterAll(() => site[Symbol.asyncDispose]());

describe('mustExist', () => {
  const upsert = (id: string, fields = '') =>
    `upsertIssue(issue: { _id: "${id}", team: "red", ${fields} }) { __typename }`;
  const notFound = { code: 'DOCUMENT_NOT_FOUND' };

  it('gives one answer for a missing and a hidden document, and stores nothing', async () => {
    const mutation = `mutation { ${upsert('a', 'parent: "theirs"')} }`;
    const missing = await site.ann.refused(mutation);
    await site.eve.upsert('issues', '{ _id: "theirs", team: "blue" }');

    expect(missing).toMatchObject({
      ...notFound,
      argument: 'issue.parent',
      message: expect.stringContaining('"theirs"'),
    });
    expect(await site.ann.refused(mutation)).toEqual(missing);
    expect(await site.admin.value('issues', 'a')).toBeUndefined();
    await site.ann.run('mutation { file(parent: "theirs", asAdmin: true) { _id } }');
    expect(await site.ann.refused('mutation { file(parent: "none", asAdmin: true) { _id } }')).toMatchObject(notFound);
  });

  it('judges what the whole transaction leaves', async () => {
    await site.ann.run(`mutation { a: ${upsert('child', 'parent: "late"')} b: ${upsert('late')} }`);
    await site.ann.run(`mutation { a: ${upsert('child', 'parent: "none"')} b: ${upsert('child', 'parent: null')} }`);
    const andRemoved = `mutation { ${upsert('child', 'parent: "late"')} removeIssue(id: "late") { ids } }`;
    expect(await site.ann.refused(andRemoved)).toMatchObject(notFound);
  });

  it('lets a reference that does not change lead nowhere', async () => {
    await site.ann.run(`mutation { a: ${upsert('gone')} b: ${upsert('orphan', 'parent: "gone"')} }`);
    await site.ann.run('mutation { removeIssue(id: "gone") { ids } }');
    expect(await site.ann.upsert('issues', '{ _id: "orphan", parent: "gone", title: "b" }')).toMatchObject({
      title: 'b',
    });
    const change = updateOf('issues', 'orphan', '{ set: { path: "parent", value: "none" } }');
    expect(await site.ann.refused(change)).toMatchObject(notFound);
  });

  it('checks the members that a write adds to a set, and no others', async () => {
    await site.ann.run(`mutation { a: ${upsert('x')} b: ${upsert('y')} c: ${upsert('linking', 'links: ["x"]')} }`);
    await site.ann.run('mutation { removeIssue(id: "x") { ids } }');
    const add = (id: string) =>
      `mutation { updateIssue(id: "linking", add: { links: ["${id}"] }) { issue { linksIds } } }`;
    expect(await site.ann.run(add('y'))).toEqual({ updateIssue: { issue: { linksIds: ['x', 'y'] } } });
    expect(await site.ann.refused(add('none'))).toMatchObject({ ...notFound, argument: 'add.links' });
  });

  it('sees a removal between the beginning and the commit', async () => {
    await site.ann.run(`mutation { ${upsert('brief')} }`);
    beforeWrite = async () => void (await site.bob.run('mutation { removeIssue(id: "brief") { ids } }'));
    expect(await site.ann.refused('mutation { file(parent: "brief") { _id } }')).toMatchObject(notFound);
  });
});

describe('strict', () => {
  it.each([
    ['titel: "a"', 'titel', 'did you mean title?'],
    ['size: { widht: "a" }', 'size.widht', 'did you mean width?'],
    ['rows: [{ label: "a" }, { lable: "b" }]', 'rows.1.lable', 'did you mean label?'],
    ['byKey: { k: { junk: null } }', 'byKey.k.junk', 'choose from label'],
    ['salari: "a"', 'salari', 'choose from team, title, caption, size, rows, byKey, any'],
  ])('refuses %s', async (fields, path, remedy) => {
    const refusal = await site.ann.refused(upsertOf('forms', `{ team: "red", ${fields} }`));
    expect(refusal).toMatchObject({ code: 'BAD_USER_INPUT', argument: `document.${path}` });
    expect(refusal.message).toContain(`is not defined, and the collection is strict: ${remedy}`);
    expect(await site.eve.refused(upsertOf('forms', `{ team: "red", ${fields} }`))).toMatchObject({
      code: 'FORBIDDEN',
    });
  });

  it('refuses each operation on a field without a definition but the removal by the admin', async () => {
    const transaction = site.api.replica.begin();
    transaction.request((writer) => writer.upsert('forms', 'f', { team: 'red', junk: 1 }, 'MERGE', () => false));
    await site.api.replica.commit(transaction);

    for (const operation of [
      'set: { path: "junk", value: 2 }',
      'set: { path: "size.junk.deep", value: 2 }',
      'set: { path: "size", value: { junk: 2 } }',
      'increment: { path: "visits" }',
      'replaceWithCounter: { path: "junk" }',
    ])
      expect((await site.admin.refused(updateOf('forms', 'f', `{ ${operation} }`))).message).toContain('is strict');
    const allowed = '{ set: { path: "any.deep", value: { x: 1 } } }';
    expect(await site.ann.update('forms', 'f', allowed)).toEqual({ _id: 'f', team: 'red', any: { deep: { x: 1 } } });
    const cleaned = await site.admin.update('forms', 'f', '{ remove: { path: "junk" } }');
    expect(cleaned).toEqual({ _id: 'f', team: 'red', any: { deep: { x: 1 } } });
  });
});

describe('beforeCommit', () => {
  it('knows the principal, and reads hidden documents and the writes of its transaction', async () => {
    const assign = (user: string) => `upsertTask(task: { team: "red", assignee: "${user}" }) { __typename }`;
    await site.ann.run(`mutation { ${assign('bob')} }`);
    const refusal = await site.ann.refused(`mutation { ${assign('eve')} }`);
    expect(refusal).toMatchObject({ code: 'NO_MEMBER', message: 'ann chose somebody of blue' });
    await site.admin.run(`mutation { ${assign('cy')} upsertSeat(seat: { _id: "cy", team: "red" }) { __typename } }`);
  });
});

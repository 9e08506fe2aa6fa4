/** `onCreate` and `onWrite`, for members of a team. */
import * as fc from 'fast-check';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { anonymous } from '../../../access/principal.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  anyone,
  claim,
  collection,
  date,
  dateTime,
  defineCollections,
  email,
  id,
  int,
  map,
  now,
  reference,
  role,
  sequence,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { buildSchema } from '../../../schema/schema.ts';
import { person } from '../../access/rights.ts';
import { scaled } from '../../seed.ts';
import { openApi } from '../api.ts';
import { byMembers, inMyTeam, me, memberAt, openTeams, teams, updateOf, upsertOf } from './team.ts';

const sub = claim('sub');
let beforeWrite = async () => {};

const definitions = defineCollections(
  {
    ...teams,
    issues: collection(
      'Issue',
      {
        team: reference('teams'),
        title: string(),
        assignee: reference('users', { onRemove: 'clear' }),
        author: reference('users', { onCreate: sub, required: true }),
        createdAt: dateTime({ onCreate: now }),
        editor: id({ onWrite: sub }),
        updatedAt: dateTime({ onWrite: now }),
      },
      { access: byMembers },
    ),
    pages: collection(
      'Page',
      {
        team: reference('teams'),
        text: string(),
        meta: map({ note: string(), by: id({ onCreate: sub }), last: map({ n: int(), by: id({ onWrite: sub }) }) }),
      },
      { access: byMembers },
    ),
    posts: collection(
      'Post',
      {
        text: string(),
        author: id({ onCreate: sub, write: role('staff') }),
        day: date({ onWrite: now, read: role('staff'), required: true }),
      },
      {
        access: {
          read: anyone,
          create: signedIn({ author: me }),
          update: signedIn({ author: me }, { only: { set: ['text'] } }),
        },
      },
    ),
    votes: collection(
      'Vote',
      {
        team: reference('teams'),
        topic: string(),
        voter: reference('users', { onCreate: sub, mustExist: true }),
        number: sequence({ per: 'voter' }),
        updatedAt: dateTime({ onWrite: now }),
      },
      { unique: [['topic', 'voter']], strict: true, access: byMembers },
    ),
    letters: collection(
      'Letter',
      { team: reference('teams'), from: email({ onCreate: claim('email') }) },
      { access: { read: inMyTeam, create: anyone } },
    ),
  },
  {
    extend(builder, { transaction, asAdmin }) {
      builder.mutationField('file', (t) =>
        t.field({
          type: 'Issue',
          args: { id: t.arg.id({ required: true }) },
          async resolve(_, { id: _id }, context) {
            await beforeWrite();
            return transaction(asAdmin(context), (writer) => writer.upsert('issues', { _id, team: 'blue' }));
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

const forged = 'author: "eve", createdAt: "1999-01-01T00:00:00Z", editor: "eve", updatedAt: "soon"';

/** Ann creates an issue. @returns its fields */
async function created(_id: string) {
  const time = site.later();
  await site.ann.upsert('issues', `{ _id: "${_id}", team: "red", title: "a" }`);
  return { _id, team: 'red', title: 'a', author: 'ann', createdAt: time, editor: 'ann', updatedAt: time };
}

describe('fields that the server sets', () => {
  it('are not in the typed inputs', async () => {
    const schema = buildSchema(checkDefinitions(definitions)).getTypeMap();
    const fieldsOf = (type: string) => Object.keys(Object(schema[type]).getFields());
    expect(fieldsOf('IssueInput')).toEqual(['_id', 'team', 'teamId', 'title', 'assignee', 'assigneeId']);
    expect(fieldsOf('PageMetaLastInput')).toEqual(['n']);
    const remove = 'mutation { updateIssue(id: "a", remove: [title, author]) { issue { _id } } }';
    expect(await site.ann.refused(remove)).toMatchObject({ code: 'BAD_USER_INPUT', argument: 'remove.1' });
  });

  it.each([
    ['updateIssue(id: "ID", set: { title: "b" }) { __typename }'],
    ['updateIssues(where: { _id: { eq: "ID" } }, set: { title: "b" }) { __typename }'],
    ['upsertIssue(issue: { _id: "ID", title: "b" }) { __typename }'],
    ['upsertIssues(documents: [{ _id: "ID", title: "b" }], strategy: UPDATE_DIFFERENT) { __typename }'],
    [`upsert(collection: "issues", document: { _id: "ID", title: "b", ${forged} }) { __typename }`],
    [
      `updateMany(collection: "issues", where: { path: "_id", eq: "ID" }, operations: [{ remove: { path: "author" } },
        { set: { path: "updatedAt", value: "soon" } }, { set: { path: "title", value: "b" } }]) { __typename }`,
    ],
  ])('name the first and the last writer after %s', async (mutation) => {
    const issue = await created(`i${site.later()}`);
    const updatedAt = site.later();
    await site.bob.run(`mutation { ${mutation.replace('ID', issue._id)} }`);
    expect(await site.ann.value('issues', issue._id)).toEqual({ ...issue, title: 'b', editor: 'bob', updatedAt });
  });

  it('stay as they are if a write has nothing to write', async () => {
    const issue = await created('idle');
    site.later();
    for (const strategy of ['INSERT_IF_ABSENT', 'INSERT_DEFAULT_IF_ABSENT'])
      expect(await site.bob.upsert('issues', `{ _id: "idle", title: "b", ${forged} }`, strategy)).toEqual(issue);
    expect(await site.bob.upsert('issues', `{ _id: "idle", title: "a", ${forged} }`, 'UPDATE_DIFFERENT')).toEqual(
      issue,
    );
    expect(await site.bob.upsert('issues', `{ _id: "idle", ${forged} }`)).toEqual(issue);
    expect(await site.bob.update('issues', 'idle', '{ remove: { path: "author" } }')).toEqual(issue);
  });

  it('do not make an author of whoever edits an older or an evicted document', async () => {
    await site.admin.upsert('pages', '{ _id: "old", team: "red" }');
    expect(await site.bob.upsert('pages', '{ _id: "old", text: "b" }')).toMatchObject({
      meta: { last: { by: 'bob' } },
    });
    expect(memberAt(await site.bob.value('pages', 'old'), 'meta.by')).toBeUndefined();

    const issue = await created('evicted');
    await site.bob.run('mutation { evict(collection: "issues", id: "evicted") { ids } }');
    const updatedAt = site.later();
    const again = await site.bob.upsert('issues', '{ _id: "evicted", title: "b" }', 'INSERT_IF_ABSENT');
    expect(again).toEqual({ ...issue, title: 'b', editor: 'bob', updatedAt });
  });

  it('have the caller under asAdmin, and the time of the run that is committed', async () => {
    let createdAt = '';
    beforeWrite = async () => {
      beforeWrite = async () => {};
      await site.admin.upsert('users', '{ name: "meanwhile" }');
      createdAt = site.later();
    };
    const filed = await site.ann.run('mutation { file(id: "filed") { authorId createdAt } }');
    expect(filed).toEqual({ file: { authorId: 'ann', createdAt } });
    expect(await site.eve.value('issues', 'filed')).toMatchObject({ author: 'ann', createdAt });
  });

  it.each(['MERGE', 'INSERT_IF_ABSENT', 'INSERT_DEFAULT_IF_ABSENT', 'UPDATE_DIFFERENT'])(
    'replace the values of a user who creates by %s',
    async (strategy) => {
      const time = site.later();
      const issue = await site.ann.upsert('issues', `{ team: "red", ${forged} }`, strategy);
      expect(issue).toMatchObject({ author: 'ann', createdAt: time, editor: 'ann', updatedAt: time });
    },
  );

  it('take the values of the admin, and get the time where it gives none', async () => {
    const [old, updatedAt] = ['1999-01-01T00:00:00.000Z', site.later()];
    const imported = { _id: 'imported', author: 'eve', createdAt: old, updatedAt };
    expect(await site.admin.upsert('issues', `{ _id: "imported", author: "eve", createdAt: "${old}" }`)).toEqual(
      imported,
    );
    const operations = `{ set: { path: "updatedAt", value: "${old}" } }, { set: { path: "author", value: "bob" } }`;
    expect(await site.admin.update('issues', 'imported', operations)).toEqual({
      ...imported,
      author: 'bob',
      updatedAt: old,
    });
    expect(await site.admin.refused(upsertOf('issues', '{}'))).toMatchObject({ argument: 'document.author' });
    const removal = updateOf('issues', 'imported', '{ remove: { path: "author" } }');
    expect((await site.admin.refused(removal)).message).toContain('author is required');
  });

  it('refuse a user whose token lacks the claim, in the same way if a hidden document has the id', async () => {
    const withEmail = (address: string | number) =>
      site.as({ ...person('ann'), claims: { sub: 'ann', email: address } });
    expect(await withEmail('a@example.com').upsert('letters', '{ _id: "l", team: "blue" }')).toMatchObject({
      from: 'a@example.com',
    });
    const missing = await site.ann.refused(upsertOf('letters', '{ _id: "free", from: "a@example.com" }'));
    expect(missing).toMatchObject({
      code: 'FORBIDDEN',
      message: expect.stringContaining('from of "letters" takes the claim email, which is missing'),
    });
    expect(await site.ann.refused(upsertOf('letters', '{ _id: "l" }'))).toEqual(missing);
    expect(await site.as(anonymous).refused(upsertOf('letters', '{}'))).toEqual(missing);
    expect((await withEmail(7).refused(upsertOf('letters', '{}'))).message).toContain('must be an email address');
  });

  it('get the time on an open server, and no claim', async () => {
    await using open = await openApi(checkDefinitions(definitions));
    const post = await open.run(upsertOf('posts', '{ _id: "p", author: "eve", day: "1999-01-01" }'));
    expect(memberAt(post, 'written.document.value')).toEqual({ _id: 'p', day: expect.stringMatching(/^2/) });
  });

  it('outlive every write to the maps above them, which has its usual effect on the other members', async () => {
    const values = [
      'null',
      '{}',
      '{ by: "eve" }',
      '{ note: "x", by: null }',
      '{ last: null }',
      '{ last: { n: 2, by: "eve" } }',
    ];
    const operation = fc.constantFrom(
      ...values.flatMap((value) =>
        ['MAP', 'REGISTER'].map(
          (as) => `{ set: { path: "meta", value: ${value} ${value === 'null' ? '' : `as: ${as}`} } }`,
        ),
      ),
      ...['meta', 'meta.last', 'meta.by', 'meta.last.by'].map((path) => `{ remove: { path: "${path}" } }`),
      '{ set: { path: "meta.note", value: "y" } }',
      '{ set: { path: "meta.last", value: { n: 3 } } }',
    );
    const write = fc.oneof(
      fc
        .array(operation, { minLength: 1, maxLength: 3 })
        .map(
          (list) => (collection: string, id: string) =>
            updateOf(
              collection,
              id,
              `${list.join().replace(collection === 'plain' ? /as: REGISTER/g : /^$/, '')}, { set: { path: "text", value: "b" } }`,
            ),
        ),
      fc
        .constantFrom(...values)
        .map((value) => (collection: string, id: string) => upsertOf(collection, `{ _id: "${id}", meta: ${value} }`)),
    );
    const othersOf = (page: unknown) => ['meta.note', 'meta.last.n'].map((path) => memberAt(page, path) ?? null);
    let pages = 0;
    await fc.assert(
      fc.property(write, async (mutationOf) => {
        const id = `p${pages++}`;
        const first = `{ _id: "${id}", team: "red", meta: { note: "a", last: { n: 1 } } }`;
        await Promise.all([site.ann.upsert('pages', first), site.admin.upsert('plain', first)]);
        const [page, plain] = (
          await Promise.all([site.bob.run(mutationOf('pages', id)), site.admin.run(mutationOf('plain', id))])
        ).map((data) => memberAt(data, 'written.document.value'));
        expect(page).toMatchObject({ meta: { by: 'ann', last: { by: 'bob' } } });
        expect(othersOf(page)).toEqual(othersOf(plain));
      }),
      { numRuns: scaled(30) },
    );
  });

  it('are set in a map that was stored whole, or as another kind, before its definition', async () => {
    const stored = { whole: { note: 'a', by: 'ann' }, text: 'none' };
    for (const [kind, value] of Object.entries(stored))
      for (const way of ['upsert', 'update']) {
        const id = `${kind} ${way}`;
        const transaction = site.api.replica.begin();
        transaction.request((writer) => {
          writer.upsert('pages', id, { team: 'red' }, 'MERGE', () => false);
          return writer.update('pages', id, [{ kind: 'set', path: ['meta'], value, as: 'REGISTER' }], () => false);
        });
        await site.api.replica.commit(transaction);
        const page = await (way === 'upsert'
          ? site.bob.upsert('pages', `{ _id: "${id}", text: "b" }`)
          : site.bob.update('pages', id, '{ set: { path: "text", value: "b" } }'));
        expect(memberAt(page, 'meta')).toEqual({ ...(kind === 'whole' && stored.whole), last: { by: 'bob' } });
      }
  });

  it('are judged by the rules, but not by `write`, `only` and a hidden `required`', async () => {
    expect(await site.ann.upsert('posts', '{ _id: "p", author: "bob" }')).toEqual({ _id: 'p', author: 'ann' });
    expect(await site.ann.upsert('posts', '{ _id: "p", text: "a", day: "1999-01-01" }')).toMatchObject({ text: 'a' });
    expect(await site.ann.update('posts', 'p', '{ set: { path: "text", value: "b" } }')).toMatchObject({ text: 'b' });
    expect(await site.admin.value('posts', 'p')).toEqual({ _id: 'p', author: 'ann', text: 'b', day: '2030-01-01' });
    const takeover = upsertOf('posts', '{ _id: "p", author: "bob", text: "mine" }');
    expect(await site.bob.refused(takeover)).toMatchObject({ code: 'FORBIDDEN' });
  });

  it('include sequences, and count for unique values and for the choice of a sequence', async () => {
    const vote = (id: string, topic: string) =>
      `{ _id: "${id}", team: "red", topic: "${topic}", voter: "${id}", number: 9 }`;
    expect(await site.ann.upsert('votes', vote('a', 'x'))).toMatchObject({ voter: 'ann', number: 1 });
    expect(await site.bob.upsert('votes', vote('b', 'x'))).toMatchObject({ voter: 'bob', number: 1 });
    expect(await site.ann.refused(upsertOf('votes', vote('c', 'x')))).toMatchObject({ code: 'NOT_UNIQUE' });
    expect(await site.ann.upsert('votes', vote('c', 'y'))).toMatchObject({ voter: 'ann', number: 2 });

    const updatedAt = site.later();
    const operations =
      '{ remove: { path: "number" } }, { increment: { path: "number" } }, { set: { path: "topic", value: "z" } }';
    expect(await site.bob.update('votes', 'c', operations)).toMatchObject({ voter: 'ann', number: 2, updatedAt });
  });

  it('get the time, and not the remover, where a removal clears a reference', async () => {
    const issue = await created('cleared');
    await site.ann.upsert('issues', '{ _id: "cleared", assignee: "eve" }');
    const updatedAt = site.later();
    await site.eve.run('mutation { removeUser(id: "eve") { ids } }');
    expect(await site.ann.value('issues', 'cleared')).toEqual({ ...issue, updatedAt });
  });
});

import { readFile } from 'node:fs/promises';
import { describe, expect, it } from 'vitest';
import { checkTable, tableText } from '../../cli/access/access-table.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  anyone,
  claim,
  collection,
  counter,
  defineCollections,
  float,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { loadDefinitions } from '../../definitions/load.ts';

const definitions = checkDefinitions(
  defineCollections({
    notes: collection(
      'Note',
      { title: string(), owner: string(), likes: counter(), cost: float({ read: role('finance') }) },
      {
        access: {
          read: [anyone({ title: { eq: 'public' } }), signedIn({ owner: { eq: claim('sub') } })],
          create: signedIn({ owner: { eq: claim('team.id') } }),
          update: [signedIn({ owner: { eq: claim('sub') } }), anyone(true, { only: { increment: ['likes'] } })],
        },
      },
    ),
  }),
);

/** What the table says about two notes, and about one principal. */
const problemsOf = (lines: string, as = 'ann') =>
  checkTable(
    `documents:
  notes:
    plan: { title: secret, owner: ann, cost: 5 }
    news: { title: public, owner: bob }
tests:
  - as: ${as}
${lines}`,
    definitions,
  ).faults.map(({ line, problem }) => `${line}: ${problem}`);

describe('a table of who may do what', () => {
  it('holds for the sample collections', async () => {
    const { expectations, faults } = checkTable(
      await readFile('access.test.yaml', 'utf8'),
      await loadDefinitions('collections.ts'),
    );
    expect(faults).toEqual([]);
    expect(expectations).toBeGreaterThan(20);
  });

  it('reports what is refused, and why', () => {
    const refused = `    may:
      - read notes/news
      - read notes/plan: [title, cost]
      - create notes/idea: { owner: ann }
      - update notes/news: { set: { title: private } }
      - update notes/news: { increment: { likes: 1 } }
      - remove notes/plan`;
    expect(problemsOf(refused)).toEqual([
      '9: ann may read notes/plan (cost): cost.read needs the role finance',
      "10: ann may create notes/idea: access.create fails on owner (it needs owner = claim('team.id'), and the token has no team.id)",
      "11: ann may update notes/news: access.update.0 fails on owner before the write (it needs owner = claim('sub')); access.update.1 does not allow set of title",
      '13: ann may remove notes/plan: no rule allows it: access.remove is for the admin',
    ]);
    expect(problemsOf('    may: [read notes/plan]', 'nobody')).toEqual([
      "7: nobody may read notes/plan: access.read.0 fails on title (it needs title = 'public'); access.read.1 needs a signed-in user",
    ]);
  });

  it('reports what is allowed, and by which rule', () => {
    const allowed = `    may not:
      - read notes/plan
      - create notes/idea: { owner: t1 }
      - update notes/news: { increment: { likes: 1 } }
      - remove notes/plan`;
    expect(problemsOf(allowed, '{ sub: ann, team: { id: t1 } }')).toEqual([
      '8: ann may not read notes/plan: access.read.1 of notes allows it',
      '9: ann may not create notes/idea: access.create of notes allows it',
      '10: ann may not update notes/news: access.update.1 of notes allows it',
    ]);
  });

  it.each([
    ['may: [reed notes/plan]', 'begin with read, create, update or remove'],
    ['may: [read notes]', 'write an action and a document, such as read cars/beetle'],
    ['may: read notes/plan', 'expected array'],
    ['may: [remove notes/plan: { title: secret }]', 'remove takes no details'],
    ['may: [read notes/idea]', 'notes/idea is not among the documents of the table: add it'],
    ['may: [create notes/plan: { owner: ann }]', 'choose another id'],
    ['may: [create notes/idea: { ownr: ann }]', 'ownr is not a field of notes: did you mean owner?'],
    ['may not: [create note/idea: { owner: ann }]', 'note has neither a definition nor rules: did you mean notes?'],
    ['may: [read notes/news: [cost]]', 'notes/news has no cost in this table: add one'],
    ['may: [update notes/plan: { set: { ownr: ann } }]', 'ownr is not a field of notes'],
    ['may: [update notes/plan: { sett: { owner: ann } }]', 'Unrecognized key: "sett"'],
    ['may: [update notes/plan: {}]', 'update needs set, increment, remove, add or discard'],
    ['may: [update notes/plan: { add: { title: [a] } }]', 'title has no members to add: use set'],
    ['may not: [update notes/plan: { set: { likes: many } }]', 'set likes.value: is defined as a counter'],
    ['may_not: [read notes/plan]', 'Unrecognized key: "may_not"'],
    ['may: [', 'Flow sequence'],
  ])('reports the line of an invalid entry: %s', (line, said) => {
    const problems = problemsOf(`    ${line}`);
    expect(problems).toEqual([expect.stringContaining(said)]);
    expect(problems[0]).toMatch(/^7: /);
  });

  it('reports the line of an unknown principal', () => {
    expect(problemsOf('    may: []', '{ roles: [editor] }')).toEqual([
      expect.stringContaining('6: write nobody, a subject'),
    ]);
  });
});

describe('the text of a table', () => {
  const table =
    'documents:\n  notes:\n    plan: { owner: ann }\ntests:\n  - as: bob\n    may:\n      - read notes/plan\n';

  it.each([
    ['CR', Buffer.from(table.replaceAll('\n', '\r'))],
    ['CR LF', Buffer.from(table.replaceAll('\n', '\r\n'))],
    ['a byte order mark', Buffer.from(`\uFEFF${table}`)],
    ['UTF-16', Buffer.from(`\uFEFF${table}`, 'utf16le')],
    ['UTF-16, big-endian', Buffer.from(`\uFEFF${table}`, 'utf16le').swap16()],
  ])('may have %s', (_, bytes) => {
    expect(checkTable(tableText(bytes), definitions)).toEqual({
      expectations: 1,
      faults: [
        {
          line: 7,
          problem:
            "bob may read notes/plan: access.read.0 fails on title (it needs title = 'public'); access.read.1 fails on owner (it needs owner = claim('sub'))",
        },
      ],
    });
  });

  it.each([table.replace('    may', '\tmay'), table.replace('may:\n      -', 'may:\u00a0[]\n    may not:\n      -')])(
    'is told of a blank that is no space: %j',
    (text) => {
      expect(checkTable(text, definitions).faults[0]).toEqual({
        line: 6,
        problem: expect.stringMatching(/plain spaces$/),
      });
    },
  );

  it.each(['', '\n', '# to do\n'])('must not be empty: %j', (text) => {
    expect(checkTable(text, definitions).faults).toEqual([
      { line: 1, problem: expect.stringMatching(/^the table is empty/) },
    ]);
  });

  it.each(['9007199254740993', '36893488147419103233'])('keeps all digits of %s', (digits) => {
    const text = `documents: { notes: {} }
tests:
  - as: { sub: ann, team: { id: ${digits} } }
    may: [{ create notes/own: { owner: '${digits}' } }]
    may not: [{ create notes/other: { owner: '${BigInt(digits) - 1n}' } }]`;
    expect(checkTable(text, definitions)).toEqual({ expectations: 2, faults: [] });
  });
});

it('a user has the roles that the sample documents give', () => {
  const staff = collection('Employee', { role: string() }, { access: { read: role('owner') } });
  const roles = { collection: 'staff', subject: '_id', role: 'role' } as const;
  const table = `documents:
  staff:
    ann: { role: owner }
    bob: { role: desk }
tests:
  - as: ann
    may: [read staff/bob]
  - as: bob
    may: [read staff/ann]`;

  const { faults } = checkTable(table, checkDefinitions(defineCollections({ staff }, { roles })));

  expect(faults).toMatchObject([{ line: 9, problem: expect.stringContaining('needs the role owner') }]);
});

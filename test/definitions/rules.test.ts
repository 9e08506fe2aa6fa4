import { describe, expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  and,
  anyone,
  claim,
  collection,
  defineCollections,
  float,
  int,
  list,
  mapOf,
  not,
  or,
  path,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import type { Access } from '../../definitions/rule-language.ts';

import { faultOf, faultsOf, fields } from './rule-faults.ts';

describe('rules', () => {
  it('accept each form of the language', () => {
    const access: Access<typeof fields> = {
      read: [
        anyone,
        role('editor', 'author'),
        role('editor')({ title: { startsWith: 'a', ne: null }, rating: { in: [1, 2] } }),
        signedIn({ owner: { eq: claim('sub') } }),
        signedIn({ _id: { in: claim('notes') } }),
        signedIn({ address: { place: { latitude: { gt: 5 } } }, tags: { contains: claim('tag') } }),
        signedIn({ or: [{ isDone: { eq: true } }, path('extra').exists()], not: { likes: { lt: 4 } } }),
        signedIn(path('members', claim('organization.id')).eq(true)),
        signedIn(path('extra', 'a', claim('sub'), 'b').in(['a', claim('b')])),
        signedIn(path('tags').contains('a')),
        signedIn(path('address', 'place', 'latitude').lte(5)),
        signedIn(and({ title: { eq: 'a' } }, or(path('photo').exists(), not({ owner: { eq: claim('sub') } })))),
      ],
      create: signedIn(true),
      update: [
        signedIn({ before: { owner: { eq: claim('sub') } }, after: true }),
        signedIn(true, {
          only: {
            increment: ['likes'],
            set: ['address.city', path('members', claim('sub'))],
            setAttachment: ['photo'],
          },
        }),
      ],
      remove: role('editor'),
    };
    expect(faultOf(access)).toBe('');
  });

  it('may be shared by collections, and are then checked at the start', () => {
    const own = signedIn({ owner: { eq: claim('sub') } });
    const notes = collection('Note', fields, { access: { read: own, update: [own] } });
    expect(faultsOf({ notes })).toEqual([]);
    const cars = collection('Car', { make: string() }, { access: { read: own } });
    expect(faultsOf({ cars })).toEqual([
      'collection "cars": access.read: the field owner is not defined: choose from make',
    ]);
  });
});

describe('a rule is refused at the start', () => {
  it.each<[string, Access<typeof fields>]>([
    ['the filter is empty: write true', { read: signedIn({}) }],
    ['title is empty', { read: signedIn({ title: {} }) }],
    ['and needs a list of filters', { read: signedIn(and()) }],
    ['only is for rules of update', { read: signedIn(true, { only: { set: ['title'] } }) }],
    ['before and after are for rules of update', { read: signedIn({ before: true, after: true }) }],
    ['only.increment: title is defined as string', { update: signedIn(true, { only: { increment: ['title'] } }) }],
    ['only.set: the keypath "extra.a..b" is malformed', { update: signedIn(true, { only: { set: ['extra.a..b'] } }) }],
    ["role needs the names of roles, such as role('editor')", { read: role('') }],
  ])('%s', (said, access) => {
    expect(faultOf(access)).toContain(said);
  });

  it('if it gives only one of before and after', () => {
    const update = Object.assign(signedIn(true), { where: { before: true } });
    expect(faultOf({ update })).toContain('before and after stand together');
  });

  it('if a variable with its filter is undefined', () => {
    const read = Object.assign(signedIn(true), { where: undefined });
    expect(faultOf({ read })).toContain('the filter is undefined: leave out the parentheses');
  });
});

describe('`read` and `write` of a field', () => {
  it('accept the roles to which they are granted', () => {
    const cost = float({ read: role('finance'), write: signedIn, description: 'In euros.' });
    const definitions = checkDefinitions({
      notes: collection('Note', { cost, tags: list(string(), { read: signedIn }) }),
    });
    const [finance, users] = [{ to: 'roles', roles: ['finance'] }, { to: 'signedIn' }];
    expect(definitions.get('notes')?.fieldRules).toMatchObject([
      { path: ['cost'], read: [{ grantee: finance, where: undefined }], write: [{ grantee: users }] },
      { path: ['tags'], read: [{ grantee: users, where: undefined }], write: undefined },
    ]);
  });

  it('are allowed only on fields with their own keypath', () => {
    expect(faultsOf({ notes: collection('Note', { all: mapOf(int({ write: signedIn })) }) })[0]).toContain(
      'field all.*: a field inside a list or a mapOf cannot have read or write',
    );
  });
});

describe('the rules of collections without a definition', () => {
  it('can test fields by path', () => {
    const access = { read: signedIn(path('owner').eq(claim('sub'))), update: role('editor') };
    const definitions = checkDefinitions(defineCollections({}, { otherCollections: { access } }));
    expect(definitions.otherRules.read).toHaveLength(1);
    const typed = defineCollections({}, { otherCollections: { access: { read: signedIn({ owner: { eq: 'a' } }) } } });
    expect(faultsOf(typed)).toEqual([
      "otherCollections: access.read: the collection has no definition: write path('owner') in place of { owner: … }",
    ]);
  });
});

import { describe, expect, it } from 'vitest';
import { anonymous, type Principal } from '../../access/principal.ts';
import { rightsByRules } from '../../access/rules.ts';
import { isVisible } from '../../access/sight.ts';
import { leavesOf } from '../../access/writes.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  and,
  anyone,
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  float,
  map,
  mapOf,
  not,
  path,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import type { ValueObject } from '../../replica/values/value.ts';
import { writtenDocument } from '../resolvers/written-document.ts';
import { noReferred } from './rights.ts';

const definitions = checkDefinitions(
  defineCollections(
    {
      notes: collection(
        'Note',
        {
          title: string(),
          status: string({ index: true }),
          owner: string({ index: true }),
          likes: counter(),
          members: mapOf(boolean()),
          cost: float({ read: role('finance', 'auditor'), write: role('finance') }),
          rating: float({ write: role('editor') }),
          address: map({ city: string(), floor: float({ write: role('editor') }) }),
        },
        {
          access: {
            read: [anyone({ status: { eq: 'PUBLISHED' } }), signedIn({ owner: { eq: claim('sub') } }), role('editor')],
            create: signedIn({ owner: { eq: claim('sub') } }),
            update: [
              signedIn({ owner: { eq: claim('sub') } }),
              signedIn(true, { only: { increment: ['likes'] } }),
              signedIn(true, { only: { set: [path('members', claim('sub'))] } }),
              role('editor')({ before: { status: { eq: 'DRAFT' } }, after: true }),
            ],
            remove: role('editor')(not({ likes: { gt: 0 } })),
          },
        },
      ),
      plans: collection('Plan', { name: string() }),
      teams: collection(
        'Team',
        { name: string(), members: mapOf(boolean()) },
        {
          access: {
            read: signedIn(
              and(path('members', claim('https://example.org/id')).exists(), not({ name: { eq: claim('not') } })),
            ),
          },
        },
      ),
    },
    { otherCollections: { access: { read: role('editor') } } },
  ),
);
const rightsOf = rightsByRules(definitions);

const principal = (subject: string, roles: readonly string[] = [], claims: ValueObject = {}): Principal => ({
  ...anonymous,
  subject,
  roles,
  claims: { sub: subject, ...claims },
});
const [ann, bob, editor] = [principal('ann'), principal('bob'), principal('eve', ['editor', 'other'])];

const sees = (who: Principal, name: string, fields: object) =>
  isVisible(rightsOf(who), writtenDocument(name, 'a', fields), noReferred);

describe('rules', () => {
  it('show a principal the documents for which at least one of them holds', () => {
    expect(sees(anonymous, 'notes', { status: 'PUBLISHED', owner: 'ann' })).toBe(true);
    expect(sees(anonymous, 'notes', { status: 'DRAFT', owner: 'ann' })).toBe(false);
    expect(sees(ann, 'notes', { status: 'DRAFT', owner: 'ann' })).toBe(true);
    expect(sees(bob, 'notes', { status: 'DRAFT', owner: 'ann' })).toBe(false);
    expect(rightsOf(editor).visible('notes')).toBeUndefined();
  });

  it('compile to filters that an index can serve', () => {
    expect(rightsOf(ann).visible('notes')).toEqual({
      kind: 'certain',
      filter: {
        kind: 'or',
        filters: [
          { kind: 'eq', path: ['status'], value: 'PUBLISHED' },
          { kind: 'eq', path: ['owner'], value: 'ann' },
        ],
      },
    });
  });

  it('allow nothing if a collection has none, except to the admin', () => {
    expect(sees(editor, 'plans', { name: 'a' })).toBe(false);
    expect(sees(ann, 'others', { name: 'a' })).toBe(false);
    expect(sees(editor, 'others', { name: 'a' })).toBe(true);
    expect(() => rightsOf(editor).checkUpsert(undefined, writtenDocument('others', 'a', {}), {}, noReferred)).toThrow(
      'create',
    );
    const admin = { ...anonymous, isAdmin: true };
    expect(sees(admin, 'plans', { name: 'a' })).toBe(true);
    rightsOf(admin).checkRemove(writtenDocument('plans', 'a', {}), noReferred);
  });

  it('can read claims whose names are URLs', () => {
    const member = principal('ann', [], { 'https://example.org/id': 7, not: 'b' });
    expect(sees(member, 'teams', { name: 'a', members: { '7': true } })).toBe(true);
    expect(sees(member, 'teams', { name: 'b', members: { '7': true } })).toBe(false);
    expect(sees(ann, 'teams', { name: 'a', members: { ann: true } })).toBe(false);
    expect(sees(principal('ann', [], { not: 'b' }), 'teams', { name: 'a', members: { ann: true } })).toBe(false);
  });

  it('hide fields by role', () => {
    expect(rightsOf(ann).hidden('notes')).toEqual([['cost']]);
    expect(rightsOf(principal('ann', ['auditor'])).hidden('notes')).toEqual([]);
    expect(rightsOf(ann).hidden('others')).toEqual([]);
  });
});

describe('a write', () => {
  const draft = { status: 'DRAFT', owner: 'ann', title: 'a', rating: 3, address: { city: 'Ulm', floor: 2 } };
  const note = (fields: object) => writtenDocument('notes', 'a', fields);
  const upsert = (who: Principal, before: object | undefined, fields: ValueObject) => () => {
    const document = before && note(before);
    const former = document && rightsOf(who).former(document, () => leavesOf(fields), noReferred);
    rightsOf(who).checkUpsert(former, note({ ...before, ...fields }), fields, noReferred);
  };
  const increment = (text: string) => ({ kind: 'increment', path: parseKeypath(text, 'path'), by: 1 }) as const;
  const set = (text: string, value: string | number | boolean) =>
    ({ kind: 'set', path: parseKeypath(text, 'path'), value, as: undefined }) as const;
  const update =
    (who: Principal, operations: Parameters<ReturnType<typeof rightsOf>['checkUpdate']>[2], after = draft) =>
    () =>
      rightsOf(who).checkUpdate(
        rightsOf(who).former(note(draft), () => operations.map(({ path }) => path), noReferred),
        note(after),
        operations,
        noReferred,
      );

  it('may create a document that a rule of `create` allows', () => {
    expect(upsert(ann, undefined, { owner: 'ann' })).not.toThrow();
    expect(upsert(bob, undefined, { owner: 'ann' })).toThrow('you may not create document "a" of "notes"');
    expect(upsert(anonymous, undefined, { title: 'a' })).toThrow('create');
  });

  it('may update a document if a rule allows it before and after the change', () => {
    expect(update(ann, [set('title', 'b')])).not.toThrow();
    expect(update(bob, [set('title', 'b')])).toThrow('you may not update document "a" of "notes"');
    expect(update(ann, [set('owner', 'bob')], { ...draft, owner: 'bob' })).toThrow('update');
    expect(update(editor, [set('owner', 'bob')], { ...draft, owner: 'bob' })).not.toThrow();
  });

  it('may use only the operations of its rule, on the fields that the rule names', () => {
    expect(update(bob, [increment('likes')])).not.toThrow();
    expect(update(bob, [increment('likes'), set('title', 'b')])).toThrow('update');
    expect(update(bob, [set('likes', 5)])).toThrow('update');
    expect(update(bob, [set('members.bob', true)])).not.toThrow();
    expect(update(bob, [set('members.ann', true)])).toThrow('update');
    expect(update(anonymous, [increment('likes')])).toThrow('update');
  });

  it('to a field that is read-only for the principal is refused with the name of the field', () => {
    expect(update(ann, [set('rating', 5)])).toThrow('you may not write rating');
    expect(upsert(ann, undefined, { owner: 'ann', rating: 5 })).toThrow('you may not write rating');
    expect(update(ann, [{ kind: 'remove', path: ['address'] }])).toThrow(
      'you may not write address.floor: write the other fields of address one by one',
    );
    expect(update(editor, [set('rating', 5)])).not.toThrow();
  });

  it('of a whole document is judged by the fields that differ', () => {
    expect(upsert(ann, draft, { ...draft, title: 'b' })).not.toThrow();
    expect(upsert(ann, draft, { ...draft, rating: 4 })).toThrow('you may not write rating');
    expect(upsert(bob, draft, draft)).not.toThrow();
    expect(upsert(bob, draft, { members: { bob: true } })).not.toThrow();
    expect(upsert(bob, draft, { ...draft, title: 'b' })).toThrow('update');
  });

  it('may remove a document that a rule of `remove` allows', () => {
    const remove = (who: Principal, fields: object) => () =>
      rightsOf(who).checkRemove(writtenDocument('notes', 'a', fields), noReferred);
    expect(remove(editor, { title: 'never liked' })).not.toThrow();
    expect(remove(editor, { likes: 4 })).toThrow('you may not remove document "a" of "notes"');
    expect(remove(ann, draft)).toThrow('remove');
  });
});

describe('the key of rights', () => {
  it('is equal for principals who see the same, whatever their roles and claims', () => {
    expect(rightsOf(principal('ann', ['other'])).key).toBe(rightsOf(ann).key);
    expect(rightsOf(principal('x', ['finance'], { sub: 'ann' })).key).toBe(
      rightsOf(principal('x', ['auditor'], { sub: 'ann' })).key,
    );
  });

  it('is short, and differs for other claims, roles and definitions', () => {
    const others = [
      rightsOf(bob).key,
      rightsOf(anonymous).key,
      rightsOf(principal('ann', ['finance'])).key,
      rightsByRules(checkDefinitions({ notes: collection('Note', { title: string() }) }))(ann).key,
      rightsByRules(checkDefinitions({ notes: collection('Note', { title: float() }) }))(ann).key,
      rightsByRules(
        checkDefinitions({ notes: collection('Note', { title: float() }, { access: { read: signedIn } }) }),
      )(ann).key,
    ];
    expect(new Set([rightsOf(ann).key, ...others]).size).toBe(7);
    for (const key of others) expect(key).toMatch(/^[\w-]{16}$/);
  });

  it('belongs to rights that equal principals share', () => {
    expect(rightsOf(principal('ann', ['other'], { iat: 5 }))).toBe(rightsOf(ann));
  });
});

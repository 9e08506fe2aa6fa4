import { describe, expect, expectTypeOf, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import type { FieldDefinitions } from '../../definitions/definitions.ts';
import {
  anyone,
  type CollectionOptions,
  claim,
  collection,
  defineCollections,
  id,
  int,
  list,
  role,
  type SiteOptions,
  signedIn,
  string,
  through,
} from '../../definitions/language.ts';
import { siteOptions } from '../../definitions/site-options.ts';
import { faultsOf } from './rule-faults.ts';

const fields = { userId: id(), role: string(), name: string(), age: int(), ages: list(int()) };
const staff = collection('Employee', fields);
const roles = { collection: 'staff', subject: 'userId', role: 'role' } as const;
const owner = role('owner');

const faultsWith = (options: CollectionOptions, changed: FieldDefinitions = {}) =>
  faultsOf(
    defineCollections(
      { staff: collection<FieldDefinitions>('Employee', { ...fields, ...changed }, options) },
      { roles },
    ),
  );

it.each([
  [{ ...roles, collection: 'staf' }, 'roles: the collection staf is not defined: did you mean staff?'],
  [{ ...roles, subject: 'userID' }, 'roles: staff has no top-level field userID: did you mean userId?'],
  [{ ...roles, subject: 'age' }, 'roles: its subject, age, is an int: name a string, an id, a reference or _id'],
  [{ ...roles, role: 'ages' }, 'roles: its role, ages, is a list whose items are each an int: name a string'],
  [{ ...roles, subject: 'role' }, 'roles: its subject and its role must be two fields'],
  [{ ...roles, rol: 'role' }, 'roles: rol is not an option: did you mean role?'],
  ['staff', 'roles: it needs the names of a collection and of two of its fields'],
])('the start stops if the option is %j', (given, fault) => {
  expect(faultsOf({ staff, [siteOptions]: { roles: given } })).toEqual([expect.stringContaining(fault)]);
});

it('the compiler accepts only the names of fitting fields', () => {
  type Option = NonNullable<SiteOptions<{ staff: typeof staff }>['roles']>;

  expectTypeOf<Option['collection']>().toEqualTypeOf<'staff'>();
  expectTypeOf<Option['subject']>().toEqualTypeOf<'_id' | 'userId' | 'role' | 'name'>();
  expectTypeOf<Option['role']>().toEqualTypeOf<'role' | 'name'>();
});

describe('a user without a role', () => {
  const own = { userId: { eq: claim('sub') } };
  const guarded = { userId: id({ write: owner }), role: string({ write: owner }) };

  it.each<[string, CollectionOptions, FieldDefinitions?]>([
    ['"staff": its documents give roles, and access.create', { access: { create: [owner, signedIn] } }],
    ['"staff": its documents give roles, and access.create', { access: { create: anyone } }, guarded],
    ['field role: it decides roles', { access: { update: signedIn(own, { only: { set: ['name', 'role'] } }) } }],
    ['field role: it decides roles', { access: { update: signedIn(own, { only: { remove: ['role'] } }) } }],
    ['field userId: it decides roles', { access: { update: signedIn } }, { role: guarded.role }],
    [
      'field role: it decides',
      { access: { update: signedIn } },
      { ...guarded, role: string({ write: [owner, signedIn] }) },
    ],
    [
      'remove its onWrite',
      { access: { update: signedIn(own, { only: { set: ['name'] } }) } },
      { userId: id({ onWrite: claim('sub') }) },
    ],
  ])('must not be able to gain one: %s', (fault, options, changed) => {
    expect(faultsWith(options, changed)).toEqual([expect.stringContaining(fault)]);
  });

  it.each<[string, CollectionOptions, FieldDefinitions?]>([
    ['read and remove', { access: { read: signedIn, create: owner, update: owner, remove: signedIn(own) } }],
    ['write the fields that only lists', { access: { update: [owner, signedIn(own, { only: { set: ['name'] } })] } }],
    ['write the fields without a rule', { access: { update: signedIn } }, guarded],
    ['write beside a hidden role', { access: { update: signedIn } }, { ...guarded, role: string({ read: owner }) }],
    [
      'write through a mutation',
      { access: { create: through(['join'], signedIn), update: through(['join'], signedIn) } },
    ],
  ])('may %s', (_, options, changed) => {
    expect(faultsWith(options, changed)).toEqual([]);
  });
});

it('each kind of spoke must get the documents', () => {
  const menu = collection('Dish', { name: string() });
  const spokes = { shop: { menu: { read: true } }, office: { staff: { read: true } } } as const;

  expect(faultsOf(defineCollections({ staff, menu }, { roles, spokes }))).toEqual([
    'spoke "shop": its users would lack their roles, which come from staff: add staff: { read: true } to its scope',
  ]);
});

it('the subject gets an index, unless another serves', () => {
  const indexesOf = (source: typeof staff) =>
    checkDefinitions(defineCollections({ staff: source }, { roles })).indexes.map((index) =>
      index.fields.map(({ path }) => path.join()),
    );

  expect(indexesOf(staff)).toEqual([['userId']]);
  expect(indexesOf(collection('Employee', fields, { indexes: [['userId', 'age']] }))).toEqual([['userId', 'age']]);
});

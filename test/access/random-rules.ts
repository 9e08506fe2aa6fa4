/** Random rules, principals, documents and writes for one collection, in the language of `collections.ts`. */
import * as fc from 'fast-check';
import {
  anyone,
  boolean,
  claim,
  collection,
  counter,
  int,
  json,
  list,
  map,
  mapOf,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import type { ValueObject } from '../../replica/values/value.ts';

const people = fc.constantFrom('ann', 'bob');
const claims = fc.constantFrom('sub', 'team', 'level').map(claim);
const text = fc.oneof(people, claims);
const number = fc.oneof(fc.constantFrom(0, 1, 2), claims);

/** Conditions that `signedIn(…)` and others take; the checks at the start accept all of them. */
export const condition = fc.letrec<{ condition: object }>((tie) => ({
  condition: fc.oneof(
    { depthSize: 'small', withCrossShrink: true },
    fc.record({ owner: fc.oneof(fc.record({ eq: text }), fc.record({ startsWith: text }), fc.record({ ne: text })) }),
    fc.record({ owner: fc.record({ in: fc.oneof(claims, fc.array(text, { maxLength: 2 })) }) }),
    fc.record({ _id: fc.record({ eq: text }) }),
    fc.record({ owner: fc.record({ exists: fc.boolean() }) }),
    fc.record({ likes: fc.oneof(fc.record({ gt: number }), fc.record({ lte: number, ne: number })) }),
    fc.record({ tags: fc.record({ contains: text }), address: fc.record({ floor: fc.record({ lte: number }) }) }),
    text.map((key) => path('members', key).exists()),
    fc.tuple(text, fc.boolean()).map(([key, value]) => path('members', key).eq(value)),
    fc.tuple(text, text).map(([key, value]) => path('extra', key).contains(value)),
    fc.record({ not: tie('condition') }),
    fc.record({ parent: fc.record({ is: tie('condition') }) }),
    fc.record({ children: fc.record({ some: fc.oneof(fc.constant({}), tie('condition')) }) }),
    fc.record({ children: fc.record({ none: fc.oneof(fc.constant({}), tie('condition')) }) }),
    fc.record({ and: fc.array(tie('condition'), { minLength: 1, maxLength: 3 }) }),
    fc.record({ or: fc.array(tie('condition'), { minLength: 1, maxLength: 3 }), not: tie('condition') }),
  ),
})).condition;

const where = fc.oneof(fc.constant<true>(true), { weight: 3, arbitrary: condition });
const grants = [anyone, signedIn, role('editor'), role('finance', 'editor')] as const;
const grant = fc.constantFrom(...grants);
const rule = fc.tuple(grant, where).map(([to, documents]) => to(documents));
const field = fc.constantFrom('owner', 'members', 'address.floor', 'address', path('members', claim('sub')));
const updateRule = fc
  .tuple(
    grant,
    fc.oneof(where, fc.record({ before: where, after: where })),
    fc.option(
      fc.record(
        { set: fc.array(field), remove: fc.array(field), increment: fc.constant(['likes']) },
        { requiredKeys: [] },
      ),
      { nil: undefined },
    ),
  )
  .map(([to, documents, only]) => to(documents, only && { only }));

const few = { maxLength: 2 };
export const access = fc.record({
  read: fc.array(rule, few),
  create: fc.array(rule, few),
  update: fc.array(updateRule, { maxLength: 3 }),
  remove: fc.array(rule, few),
});

const optional: { requiredKeys: []; noNullPrototype: true } = { requiredKeys: [], noNullPrototype: true };
const restriction = fc.record({ read: fc.constantFrom(...grants), write: fc.constantFrom(...grants) }, optional);

/** Who may read and write each field, by its keypath. */
export const restrictions = fc.record(
  { owner: restriction, members: restriction, address: restriction, 'address.floor': restriction },
  optional,
);

type Made<Of> = Of extends fc.Arbitrary<infer Type> ? Type : never;
export type Restrictions = Made<typeof restrictions>;

export const things = (restricted: Restrictions, rules: Made<typeof access>) =>
  collection(
    'Thing',
    {
      owner: string(restricted.owner),
      likes: counter(),
      members: mapOf(boolean(), restricted.members),
      tags: list(string()),
      extra: json(),
      parent: reference('things', { reverse: 'children' }),
      address: map({ city: string(), floor: int(restricted['address.floor']) }, restricted.address),
    },
    { access: rules },
  );

export const principal = fc.record({
  subject: fc.option(people, { nil: undefined }),
  roles: fc.subarray(['editor', 'finance', 'other']),
  claims: fc.record(
    {
      team: fc.constantFrom('ann', 'red', 7, true, null, { ann: 1 }, ['ann', 'red']),
      level: fc.constantFrom(0, 1, 'bob'),
    },
    optional,
  ),
});

const members = fc.dictionary(people, fc.boolean(), { ...few, noNullPrototype: true });
const address = fc.record({ city: people, floor: fc.nat(2) }, optional);
const mergedFields = {
  owner: fc.constantFrom('ann', 'bob', null),
  /** Nothing names `bob`, the id of new documents (R3). */
  parent: fc.constantFrom('ann', 'ann', 'cy', 'gone'),
  members,
  address,
  tags: fc.array(people, few),
  extra: fc.record({ ann: fc.constantFrom('bob', 1), '7': people }, optional),
};
export const fields = fc.record({ ...mergedFields, likes: fc.nat(2) }, optional);
/** Without the counter, which an upsert cannot change. */
export const upserted = fc.record(mergedFields, optional);

const set = (path: readonly string[], value: fc.Arbitrary<ValueObject[string]>) =>
  value.map((to) => ({ kind: 'set', path, value: to, as: undefined }) as const);
export const operations = fc.uniqueArray(
  fc.oneof(
    set(['owner'], people),
    set(['parent'], fc.constantFrom('ann', 'cy')),
    set(['members', 'ann'], fc.boolean()),
    set(['address'], address),
    set(['address', 'floor'], fc.nat(2)),
    fc
      .constantFrom(['owner'], ['members', 'bob'], ['address'], ['address', 'city'])
      .map((path) => ({ kind: 'remove', path }) as const),
    fc.constant({ kind: 'increment', path: ['likes'], by: 1 } as const),
  ),
  { minLength: 1, maxLength: 2, selector: ({ path }) => path.join('.') },
);

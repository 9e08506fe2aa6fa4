/** Random rules as people write them, for a collection `items`, and random readers whom they judge. */
import * as fc from 'fast-check';
import { anonymous, type Principal } from '../../access/principal.ts';
import type { Rights } from '../../access/rights.ts';
import { rightsByRules } from '../../access/rules.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import type { FieldDefinitions } from '../../definitions/definitions.ts';
import {
  and,
  anyone,
  attachment,
  boolean,
  claim,
  collection,
  counter,
  defineCollections,
  int,
  map,
  mapOf,
  not,
  or,
  path,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import type { Rules } from '../../definitions/rule-language.ts';
import type { ValueObject } from '../../replica/values/value.ts';

type HiddenFrom = Readonly<Partial<Record<'secret' | 'pin' | 'likes' | 'photo', Rules<FieldDefinitions> | undefined>>>;

const fieldsOf = ({ secret, pin, likes, photo }: HiddenFrom) => ({
  owner: string({ index: true }),
  /** The reader never writes it, and so cannot make a masked field appear. */
  keeper: string(),
  isPublic: boolean(),
  team: int({ index: true }),
  text: string({ index: true }),
  secret: int({ index: true, read: secret }),
  note: string({ read: secret }),
  profile: map({ name: string(), pin: int({ read: pin }) }),
  members: mapOf(boolean()),
  likes: counter({ read: likes }),
  photo: attachment({ read: photo }),
  friend: reference('items', { reverse: 'friends' }),
});

/** Only the admin reads and writes these. */
const shares = collection('Share', { item: reference('items', { reverse: 'shares' }), user: string() });

/** The keys of one have a hidden field. */
const indexes = [
  ['owner', 'team', 'text'],
  ['team', 'secret'],
  ['members', 'text'],
] as const;

export const itemsWithoutRules = checkDefinitions(
  defineCollections({
    items: collection('Item', fieldsOf({}), { search: ['note', 'text', 'profile.name'], indexes }),
    shares,
  }),
);

const own = { owner: { eq: claim('sub') } };
const member = path('members', claim('sub')).exists();
const shared = { shares: { some: { user: { eq: claim('sub') } } } };
const conditions = [
  shared,
  or(own, shared),
  { shares: { none: { user: { eq: claim('sub') } } } },
  true,
  own,
  member,
  { isPublic: { eq: true } },
  { team: { eq: claim('team') } },
  { team: { in: claim('teams') } },
  { text: { startsWith: 'long' } },
  or(own, { isPublic: { eq: true } }),
  and(member, not({ owner: { eq: 'bob' } })),
  not(own),
  not({ team: { gt: claim('team') } }),
] as const;
/** These depend on fields that may be hidden. For writes they would tell what such a field holds, by design. */
const conditionsOfReads = [...conditions, { secret: { lt: 2 } }, not({ likes: { gt: 1 } })] as const;

const grants = fc.constantFrom(anyone, signedIn, role('editor'));
const rulesWith = (some: readonly object[] | typeof conditions | typeof conditionsOfReads) =>
  fc.array(
    fc.tuple(grants, fc.constantFrom(...some)).map(([grant, where]) => grant(where)),
    { minLength: 1, maxLength: 2 },
  );
const rules = rulesWith(conditions);

const updates = fc.oneof(
  rules,
  fc
    .record({ before: fc.constantFrom(...conditions), after: fc.constantFrom(...conditions) })
    .map((sides) => [signedIn(sides)]),
  fc
    .constantFrom(
      { increment: ['likes'] },
      { set: ['text', 'profile.name'], remove: ['team'] },
      { set: [path('members', claim('sub'))] },
    )
    .map((only) => [anyone(true, { only }), signedIn(own)]),
);

const kept = { keeper: { eq: claim('sub') } };
const masks = fc.constantFrom<Rules<FieldDefinitions>>(signedIn(kept), signedIn(shared), anyone(not(kept)), [
  role('editor'),
  anyone({ _id: { eq: 'a' } }),
  signedIn(and(kept, not(shared))),
]);

const hiddenFrom = fc.record({
  secret: fc.oneof(fc.constantFrom(undefined, role('editor'), signedIn), masks),
  pin: fc.oneof(fc.constantFrom(undefined, role('editor')), masks),
  likes: fc.oneof(fc.constantFrom(undefined, undefined, role('editor')), masks),
  photo: fc.option(masks, { nil: undefined, freq: 2 }),
});

const principal = (subject: string, roles: readonly string[], claims: ValueObject): Principal => ({
  ...anonymous,
  subject,
  roles,
  claims: { sub: subject, ...claims },
});

const readers = fc.constantFrom(
  anonymous,
  principal('ann', [], {}),
  principal('ann', [], { team: 1, teams: [0, 1] }),
  principal('ann', [], { team: 3, teams: [1, 2, 3] }),
  principal('ann', ['editor'], { team: 2 }),
);

export interface Reader {
  readonly principal: Principal;
  readonly rights: Rights;
  /** For whoever reads a failure. */
  readonly rules?: unknown;
}

/** @param history the rule of that name */
export const readersUnder = (history: Rules<FieldDefinitions> | undefined): fc.Arbitrary<Reader> =>
  fc
    .record({
      hidden: hiddenFrom,
      read: rulesWith(conditionsOfReads),
      create: rules,
      update: updates,
      remove: rules,
      reader: readers,
    })
    .map(({ hidden, reader, ...given }) => {
      const access = { ...given, ...(history && { history }) };
      const definitions = checkDefinitions(
        defineCollections({ items: collection('Item', fieldsOf(hidden), { access }), shares }),
      );
      return { principal: reader, rights: rightsByRules(definitions)(reader), rules: { hidden, access } };
    });

export const randomReaders = readersUnder(undefined);

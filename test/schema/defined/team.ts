/** A site of teams whose rules follow a reference, for the tests of what definitions add to writes. */
import type { Principal } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import { claim, collection, reference, signedIn, string } from '../../../definitions/language.ts';
import { operator, person } from '../../access/rights.ts';
import { timers } from '../../replica/replicas.ts';
import { type Asking, openApi } from '../api.ts';

export const me = { eq: claim('sub') };
export const isMember = { seats: { some: { userId: me } } };
export const inMyTeam = signedIn({ team: { is: isMember } });

export const byMembers = { read: inMyTeam, create: inMyTeam, update: inMyTeam, remove: inMyTeam };

export const teams = {
  users: collection('User', { name: string() }, { access: { read: signedIn, remove: signedIn({ _id: me }) } }),
  teams: collection('Team', { name: string() }, { access: { read: signedIn(isMember) } }),
  seats: collection(
    'Seat',
    { team: reference('teams', { reverse: 'seats' }), user: reference('users') },
    { access: { read: inMyTeam } },
  ),
};

export interface Writing extends Asking {
  /** @param document in GraphQL's notation @returns the document as the writer sees it afterwards */
  upsert(collection: string, document: string, strategy?: string): Promise<unknown>;
  update(collection: string, id: string, operations: string): Promise<unknown>;
  /** Undefined if there is no such document. */
  value(collection: string, id: string): Promise<unknown>;
}

export const upsertOf = (collection: string, document: string, strategy = 'MERGE') =>
  `mutation { written: upsert(collection: "${collection}", document: ${document}, strategy: ${strategy}) { document { value } } }`;

export const updateOf = (collection: string, id: string, operations: string) =>
  `mutation { written: update(collection: "${collection}", id: "${id}", operations: [${operations}]) { document { value } } }`;

export const memberAt = (data: unknown, path: string): unknown =>
  path.split('.').reduce((value, key) => (value == null ? undefined : Reflect.get(Object(value), key)), data);

const writing = (asking: Asking): Writing => ({
  ...asking,
  upsert: async (...write) => memberAt(await asking.run(upsertOf(...write)), 'written.document.value'),
  update: async (...write) => memberAt(await asking.run(updateOf(...write)), 'written.document.value'),
  value: async (collection, id) =>
    memberAt(await asking.run(`{ document(collection: "${collection}", id: "${id}") { value } }`), 'document.value'),
});

/** Ann and Bob are in the team `red`, Eve in `blue`. The clock stands still unless a test moves it. */
export async function openTeams(source: unknown) {
  const definitions = checkDefinitions(source);
  const clock = { now: Date.parse('2030-01-01T00:00:00Z') };
  const api = await openApi(definitions, {
    rightsOf: rightsByRules(definitions),
    timers: { ...timers, now: () => clock.now },
  });
  const as = (principal: Principal) => writing(api.as(principal));
  const admin = as(operator);
  for (const [user, team] of Object.entries({ ann: 'red', bob: 'red', eve: 'blue' })) {
    await admin.upsert('teams', `{ _id: "${team}" }`);
    await admin.upsert('users', `{ _id: "${user}" }`);
    await admin.upsert('seats', `{ _id: "${user}", user: "${user}", team: "${team}" }`);
  }
  return {
    api,
    as,
    admin,
    ann: as(person('ann')),
    bob: as(person('bob')),
    eve: as(person('eve')),
    /** Moves the clock by a second. @returns the new time, as a dateTime stores it */
    later(): string {
      clock.now += 1_000;
      return new Date(clock.now).toISOString();
    },
    [Symbol.asyncDispose]: () => api[Symbol.asyncDispose](),
  };
}

/** Which custom fields serve several members with one result. */
import { expect, it } from 'vitest';
import { anonymous } from '../../../access/principal.ts';
import { rightsByRules } from '../../../access/rules.ts';
import { checkDefinitions } from '../../../definitions/check.ts';
import {
  anyone,
  claim,
  collection,
  defineCollections,
  reference,
  signedIn,
  string,
} from '../../../definitions/language.ts';
import { openApi } from '../../schema/api.ts';
import { operator, person } from '../rights.ts';

const ofMyTeam = signedIn({ team: { is: { seats: { some: { user: { eq: claim('sub') } } } } } });

/** Each call of a custom field gives the next number, as for a one-time code. */
function withTickets(isPublic: boolean) {
  let issued = 0;
  const resolve = () => ++issued;
  const extensions = { shared: true };
  return defineCollections(
    {
      teams: collection('Team', { name: string() }),
      seats: collection('Seat', { user: string(), team: reference('teams', { reverse: 'seats' }) }),
      notes: collection(
        'Note',
        { title: string(), team: reference('teams') },
        { access: { read: isPublic ? anyone : ofMyTeam } },
      ),
    },
    {
      extend(builder) {
        const pass = builder.interfaceRef<object>('Pass').implement({
          resolveType: () => 'DayPass',
          fields: (t) => ({ code: t.int({ resolve }) }),
        });
        builder.objectRef<object>('DayPass').implement({ interfaces: [pass] });
        builder.objectFields('Note', (t) => ({
          ticket: t.int({ resolve }),
          common: t.int({ resolve, extensions }),
          pass: t.field({ type: pass, resolve: () => ({}), extensions }),
          mine: t.int({ resolve: (_, __, { principal }) => (principal.subject ? resolve() : 0), extensions }),
        }));
      },
    },
  );
}

/** The values of `code` that two members, or two visitors, get in their first two events. */
async function codesOf(selection: string, areVisitors = false): Promise<readonly number[]> {
  const definitions = checkDefinitions(withTickets(areVisitors));
  await using api = await openApi(definitions, { rightsOf: rightsByRules(definitions) });
  await api.as(operator).run(`mutation {
    upsertTeam(team: { _id: "red" }) { __typename }
    ann: upsertSeat(seat: { user: "ann", team: "red" }) { __typename }
    bob: upsertSeat(seat: { user: "bob", team: "red" }) { __typename }
    upsertNote(note: { _id: "a", team: "red" }) { __typename }
  }`);
  const query = `subscription { notes { nodes { title ${selection} } } }`;
  const ann = await api.as(areVisitors ? anonymous : person('ann')).subscribe(query);
  const events = [await ann.next()];
  const bob = await api.as(areVisitors ? anonymous : person('bob')).subscribe(query);
  events.push(await bob.next());

  await api.as(operator).run('mutation { updateNote(id: "a", set: { title: "new" }) { __typename } }');
  events.push(await ann.next(), await bob.next());

  return Array.from(JSON.stringify(events).matchAll(/"code":(\d+)/g), ([, code]) => Number(code));
}

it.each([
  ['without the mark', 'code: ticket'],
  ['beside a shared field', 'common code: ticket'],
  ['of an interface, below a shared field', 'pass { code }'],
  ['that is shared, but reads the principal', 'code: mine'],
])('a custom field %s runs for each token', async (_, selection) => {
  expect(new Set(await codesOf(selection)).size).toBe(4);
});

it('visitors share only a shared custom field', async () => {
  expect(new Set(await codesOf('code: ticket', true)).size).toBe(4);
  expect(new Set((await codesOf('code: common', true)).slice(2)).size).toBe(1);
});

it('a shared custom field runs once for each event', async () => {
  expect(await codesOf('code: common')).toEqual([1, 1, 2, 2]);
});

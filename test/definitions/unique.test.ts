import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import { collection, email, list, map, sequence, string } from '../../definitions/language.ts';
import { faultsOf } from './rule-faults.ts';

const fields = {
  email: email({ unique: true }),
  team: string({ was: 'group' }),
  place: map({ seat: string() }),
  tags: list(string()),
};

it('Unique keys and sequences name their fields as they are stored', () => {
  const people = collection(
    'Person',
    { ...fields, inTeam: sequence({ per: 'team' }), overall: sequence() },
    { unique: [['team', 'place.seat']] },
  );

  expect(checkDefinitions({ people }).get('people')).toMatchObject({
    unique: [[['email']], [['group'], ['place', 'seat']]],
    sequences: [
      { path: ['inTeam'], per: [['group']] },
      { path: ['overall'], per: [] },
    ],
  });
});

it.each([
  [['team'], 'its unique must be a list of lists of fields'],
  [[[]], 'it needs at least one field'],
  [[['taem']], 'there is no field taem: did you mean team?'],
  [[['team', 'team']], 'it has team twice'],
  [[['team', 'tags']], 'tags is a list'],
  [[['email']], 'these fields are unique already'],
])('The unique keys %j are refused', (unique, said) => {
  expect(faultsOf({ people: { type: 'Person', fields, unique } }).join()).toContain(said);
});

it.each([
  ['taem', 'the sequence number: there is no field taem'],
  ['number', 'its per names a sequence'],
])('A sequence per %s is refused', (per, said) => {
  expect(faultsOf({ people: collection('Person', { ...fields, number: sequence({ per }) }) }).join()).toContain(said);
});

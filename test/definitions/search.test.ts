/** The option `search`, and the text index that follows from it. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  and,
  anyone,
  claim,
  int,
  list,
  map,
  mapOf,
  or,
  reference,
  role,
  signedIn,
  string,
} from '../../definitions/language.ts';
import { shapeOfOption } from '../../replica/query/indexes/index-shape.ts';

const fields = {
  title: string({ was: 'name' }),
  owner: string(),
  tags: list(string()),
  names: mapOf(string()),
  sizes: list(int()),
  place: map({ city: string() }),
  parent: reference('notes'),
};

const defined = (options: object) => checkDefinitions({ notes: { type: 'Note', fields, ...options } });

function textIndex(options: object) {
  const index = defined(options).indexes.find(({ fields: [field] }) => field?.kind === 'words');
  if (index === undefined) throw new Error('there is no text index');
  return shapeOfOption(index);
}

it('takes strings, also renamed ones and those in maps, lists and mapOfs', () => {
  const [field] = textIndex({ search: ['title', 'place.city', 'tags', 'names'] }).fields;

  expect(field).toMatchObject({ paths: [['name'], ['place', 'city'], ['tags'], ['names']] });
});

it.each([
  ['title', 'its search must be a list of fields'],
  [[], 'its search must be a list of fields'],
  [['titel'], /search: there is no field titel: .*title/],
  [['_id'], 'search: there is no field _id'],
  [['sizes'], 'search: sizes is a list: name strings'],
  [['parent'], 'search: parent is a reference: name strings'],
  [['place'], 'search: place is a map: name its fields, such as place.city'],
  [['tags', 'tags'], 'search: it has tags twice'],
  [Array(17).fill('tags'), 'its search has 17 fields, and may have 16'],
])('refuses search: %j', (search, message) => {
  expect(() => defined({ search })).toThrow(message);
});

const mine = { owner: { eq: claim('sub') } };
const open = { title: { eq: 'open' } };

it.each([
  ['a claim', signedIn(mine), ['owner']],
  ['a reference', signedIn({ parent: { is: mine } }), ['parent']],
  ['a claim, and a role that reads all', [role('staff'), signedIn(and(open, mine))], ['owner']],
  ['one of two conditions', signedIn(or(mine, open)), undefined],
  ['one of two rules', [anyone(open), signedIn(mine)], undefined],
  ['no condition', signedIn, undefined],
])('the tenant is the field that all conditions of the read rule fix: %s', (_, read, tenant) => {
  expect(textIndex({ search: ['title'], access: { read } }).fields).toMatchObject([{ tenant }]);
});

it('the name of the index has the versions of ICU and Unicode', () => {
  const { text } = textIndex({ search: ['title'] });

  expect(text).toContain(`ICU ${process.versions.icu}, Unicode ${process.versions.unicode}`);
});

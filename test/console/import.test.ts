/** Where the console imports a file, and how it words the readers' messages. */
import { expect, it } from 'vitest';
import { remedyIfAway } from '../../cli/client/server.ts';
import { collectionNameOf } from '../../cli/infer/names.ts';
import { findingOf, fits } from '../../console/src/transfer/fit.ts';
import { withControls } from '../../console/src/transfer/flags.ts';
import { mapOf } from '../cli/read-content.ts';

const cars = {
  definition: mapOf({ make: 'string', model: 'string', year: 'int', color: 'string' }),
  storedKeys: ['vin'],
};

it.each([
  ['Make,Model', true],
  ['_id,color', true],
  ['make,model,vin,price', true],
  ['city,state', false],
  ['year', false],
  ['_id,year,harvest', false],
  ['year,color,wine', false],
  ['year,color,model,a,b,c', false],
])('a file with the columns %s fits cars: %s', (names, expected) => {
  expect(fits(new Set(names.split(',')), cars, false)).toBe(expected);
});

it('a file with the name of a collection needs half of its columns to be fields', () => {
  expect(fits(new Set(['make', 'price']), cars, true)).toBe(true);
  expect(fits(new Set(['year', 'price', 'weight']), cars, true)).toBe(false);
});

it.each([
  ['code,E-Mail', { '--id': 'code' }],
  ['name,E-Mail', { '--match': 'email' }],
  ['_id,E-Mail', {}],
  ['name', {}],
])('a second import of the columns %s finds its documents by %j', (names, finding) => {
  const definition = { ...mapOf({ email: 'string' }), uniqueKeys: [{ keys: ['email'], ignoresCase: false }] };

  expect(findingOf(new Set(names.split(',')), [{ _id: 'a', code: 'a' }], definition)).toEqual(finding);
});

it.each([
  ['Sales 2024 (1).csv.gz', 'Sales_2024_1'],
  ['__ราคาน้ำ.xlsx', 'ราคาน้ำ'],
  ['.csv', 'imported'],
])('the collection of %s is %s', (file, name) => {
  expect(collectionNameOf(file)).toBe(name);
});

it.each([
  ['give --escapes none if quotes are text', 'set “Escapes” to none if quotes are text'],
  [remedyIfAway, 'Start the server'],
  ['leave it out with --to 3, or', 'leave it out with “Last line” set to 3, or'],
  ['--id names no column: there is no "--id"', '“Field of the _id” names no column: there is no "--id"'],
])('the message "%s" names controls', (message, shown) => {
  expect(withControls(message)).toBe(shown);
});

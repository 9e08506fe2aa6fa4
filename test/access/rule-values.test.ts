import { expect, it } from 'vitest';
import { anonymous } from '../../access/principal.ts';
import { rightsByRules } from '../../access/rules.ts';
import { isVisible } from '../../access/sight.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  anyone,
  claim,
  collection,
  date,
  dateTime,
  decimal,
  enumeration,
  id,
  int64,
  list,
  path,
} from '../../definitions/language.ts';
import { writtenDocument } from '../resolvers/written-document.ts';
import { noReferred } from './rights.ts';

const fields = {
  price: decimal(),
  prices: list(decimal()),
  status: enumeration('Status', ['OPEN', 'DONE']),
  due: date(),
  at: dateTime(),
  size: int64(),
  owner: id(),
};
type Read = NonNullable<Parameters<typeof collection<typeof fields>>[2]>;

/** Whether a rule of `read` shows a document. */
function shows(options: Read, document: object): boolean {
  const definitions = checkDefinitions({ notes: collection('Note', fields, options) });
  const principal = { ...anonymous, subject: 'ann', claims: { sub: 'ann', budget: '10.0' } };
  return isVisible(rightsByRules(definitions)(principal), writtenDocument('notes', 'a', document), noReferred);
}

it.each<[Read, object, object]>([
  [{ access: { read: anyone({ price: { lt: '10' } }) } }, { price: '9.50' }, { price: '10.00' }],
  [{ access: { read: anyone({ price: { lte: claim('budget') } }) } }, { price: '9' }, { price: '10.01' }],
  [{ access: { read: anyone(path('price').eq('1.5')) } }, { price: '1.50' }, { price: '1.51' }],
  [{ access: { read: anyone({ prices: { contains: '1.5' } }) } }, { prices: ['1.50'] }, { prices: ['15'] }],
  [{ access: { read: anyone({ status: { in: ['DONE'] } }) } }, { status: 'DONE' }, { status: 'OPEN' }],
  [{ access: { read: anyone({ due: { gt: '2026-01-31' } }) } }, { due: '2026-02-01' }, { due: '2026-01-31' }],
  [
    { access: { read: anyone({ at: { gte: '2026-01-01T01:00:00+01:00' } }) } },
    { at: '2026-01-01T00:00:00.000Z' },
    { at: '2025-12-31T23:59:59.999Z' },
  ],
  [
    { access: { read: anyone({ size: { gt: 2n ** 60n } }) } },
    { size: { $int64: String(2n ** 60n + 1n) } },
    { size: 5 },
  ],
  [{ access: { read: anyone({ owner: { eq: claim('sub') } }) } }, { owner: 'ann' }, { owner: 'bob' }],
])('a rule compares the value that the kind of the field means: %#', (options, shown, hidden) => {
  expect(shows(options, shown)).toBe(true);
  expect(shows(options, hidden)).toBe(false);
});

import { expect, it } from 'vitest';
import { operationLimits } from '../../../common/limits/operations.ts';
import { StoredQueries } from '../../../server/operation/stored-queries.ts';

const { storedQueryCharacters, storedQueryCharactersPerClient } = operationLimits;
const query = 'x'.repeat(64 * 1024);

it('a client that stores more than its share loses only its own oldest queries', () => {
  const queries = new StoredQueries();
  queries.store('other', '{ a }', 'other');
  const stored = Array.from({ length: (2 * storedQueryCharacters) / query.length }, (_, number) => `own ${number}`);
  for (const hash of stored) queries.store(hash, query, 'own');
  expect(queries.find('other')).toBe('{ a }');
  const kept = stored.filter((hash) => queries.find(hash) !== undefined);
  expect(kept).toEqual(stored.slice(-storedQueryCharactersPerClient / query.length));
});

it('the least recently used queries are dropped if all clients together store too much', () => {
  const queries = new StoredQueries();
  queries.store('used', query, 'first');
  queries.store('unused', query, 'first');
  for (let number = 0; number < storedQueryCharacters / query.length - 1; number += 1) {
    expect(queries.find('used')).toBe(query);
    queries.store(`hash ${number}`, query, `client ${number}`);
  }
  expect(queries.find('used')).toBe(query);
  expect(queries.find('unused')).toBeUndefined();
});

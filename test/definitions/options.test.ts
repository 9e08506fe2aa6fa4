/** A definitions file runs without a check of its types, so the server has to find misspelt options. */
import { expect, it } from 'vitest';
import { checkDefinitions } from '../../definitions/check.ts';
import { anyone, collection, string } from '../../definitions/language.ts';
import { siteOptions } from '../../definitions/site-options.ts';

const notes = (options: object) => ({ notes: { ...collection('Note', { text: string() }), ...options } });
const refusal = (...faults: readonly string[]) =>
  expect.objectContaining({ code: 'DEFINITION', message: faults.join('\n') });

it('Each unknown option of a collection is refused, with the nearest known name or all of them', () => {
  const source = notes({ beforecommit: () => ({ code: 'NO', message: 'no' }), acess: { read: anyone }, ttl: 60 });

  expect(() => checkDefinitions(source)).toThrow(
    refusal(
      'collection "notes": beforecommit is not an option of a collection: did you mean beforeCommit?',
      'collection "notes": acess is not an option of a collection: did you mean access?',
      'collection "notes": ttl is not an option of a collection: choose from description, plural, indexes, search, unique, strict, ifRemoved, api, access, beforeCommit, merges, migrate',
    ),
  );
});

it('Unknown options of the whole file and of otherCollections are refused', () => {
  const source = { ...notes({}), [siteOptions]: { extends: () => {}, otherCollections: { read: anyone } } };

  expect(() => checkDefinitions(source)).toThrow(
    refusal(
      'extends is not an option of defineCollections: did you mean extend?',
      'read is not an option of otherCollections: choose from access',
    ),
  );
});

it('An unknown option that is undefined counts as not given', () => {
  expect(checkDefinitions(notes({ ttl: undefined })).collections.map(({ name }) => name)).toEqual(['notes']);
});

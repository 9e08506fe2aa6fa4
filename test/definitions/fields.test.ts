import { describe, expect, it } from 'vitest';
import { BadUserInputError } from '../../common/errors.ts';
import { checkDefinitions } from '../../definitions/check.ts';
import {
  claim,
  collection,
  counter,
  date,
  dateTime,
  decimal,
  email,
  enumeration,
  id,
  int,
  int64,
  list,
  map,
  path,
  reference,
  signedIn,
  string,
  uint64,
  url,
} from '../../definitions/language.ts';
import { objectFromJson } from '../../replica/values/json.ts';
import { faultsOf } from './rule-faults.ts';

const fields = {
  title: string({ minLength: 1, maxLength: 3 }),
  slug: string({ pattern: /^[a-z]+$/ }),
  mail: email(),
  site: url(),
  rating: int({ min: 1, max: 5 }),
  population: int64({ max: 2n ** 62n }),
  hash: uint64(),
  price: decimal({ min: '9.5', max: '10' }),
  fee: decimal({ scale: 2, min: 0, max: 99.5 }),
  rates: list(decimal({ scale: 0 })),
  status: enumeration('NoteStatus', ['DRAFT', 'PUBLISHED']),
  owner: id(),
  due: date(),
  at: dateTime(),
  times: list(dateTime()),
  within: map({ at: dateTime(), grade: int({ max: 6 }) }),
};
const definitions = checkDefinitions({ notes: collection('Note', fields) });

const stored = (document: unknown) =>
  definitions.checkDocument('notes', objectFromJson(document, 'document'), 'document');

function refusalOf(document: unknown): string | undefined {
  try {
    stored(document);
  } catch (error) {
    if (error instanceof BadUserInputError) return error.message;
    throw error;
  }
  return undefined;
}

describe('a written value', () => {
  it.each([
    [{ title: '' }, 'document.title: must have at least 1 character'],
    [{ title: 'four' }, 'document.title: must have at most 3 characters'],
    [{ slug: 'a b' }, 'document.slug: must match /^[a-z]+$/'],
    [{ mail: 'ann@' }, 'document.mail: must be an email address, such as ann@example.com'],
    [{ site: 'javascript:alert(1)' }, 'document.site: must be an address of the web, such as https://example.com'],
    [{ rating: 0 }, 'document.rating: must be at least 1, not 0'],
    [{ rating: 6 }, 'document.rating: must be at most 5, not 6'],
    [{ population: { $int64: '4611686018427387905' } }, 'document.population: must be at most 4611686018427387904'],
    [{ population: 1.5 }, 'document.population: is defined as an int64: give an integer of 64 bits or null, not 1.5'],
    [{ hash: -1 }, 'give an integer of 64 bits that is not negative or null, not -1'],
    [{ price: '9.49' }, 'document.price: must be at least 9.5, not 9.49'],
    [{ price: '10.01' }, 'document.price: must be at most 10, not 10.01'],
    [{ fee: '10.005' }, 'document.fee: must have at most 2 decimal places, not 10.005: round it'],
    [{ fee: 0.1 + 0.2 }, 'document.fee: must have at most 2 decimal places, not 0.30000000000000004'],
    [{ fee: '1e-3' }, 'document.fee: must have at most 2 decimal places, not 0.001'],
    [{ fee: '-0.01' }, 'document.fee: must be at least 0, not -0.01'],
    [{ fee: '99.51' }, 'document.fee: must be at most 99.5, not 99.51'],
    [{ rates: ['1.0', '1.50'] }, 'document.rates.1: must have no decimal places, not 1.50'],
    [{ price: '9,5' }, 'document.price: is defined as a decimal: give a decimal number'],
    [{ status: 'NEW' }, 'document.status: is defined as an enumeration: give DRAFT, PUBLISHED or null, not a string'],
    [{ owner: 5.5 }, 'document.owner: is defined as an id'],
    [{ due: '2026-02-30' }, 'document.due: is defined as a date: give a day such as "2026-02-28"'],
    [{ due: '2026-2-3' }, 'document.due'],
    [{ at: '2026-02-28' }, 'document.at: is defined as a dateTime: give an instant such as "2026-02-28T12:00:00Z"'],
    [{ at: '2026-02-30T12:00:00Z' }, 'document.at'],
    [{ times: ['2026-02-28T12:00:00Z', 'now'] }, 'document.times.1'],
    [{ within: { grade: 7 } }, 'document.within.grade: must be at most 6'],
  ])('is refused with the name of its field: %j', (document, message) => {
    expect(refusalOf(document)).toContain(message);
  });

  it.each([
    { price: '9.50' },
    { price: '10.00' },
    { fee: '10.01000', rates: ['100', '2.00', 3] },
    { fee: '1234e-2' },
    { title: '😀😀😀', slug: 'a', mail: 'ann.b+c@example.com', site: 'https://example.com/é?q=1' },
    { rating: 5, population: { $int64: '-9223372036854775808' }, hash: { $uint64: '18446744073709551615' } },
    { title: null, rating: null, status: null, due: null, at: null },
  ])('may be at the limit, or null: %j', (document) => {
    expect(refusalOf(document)).toBeUndefined();
  });

  it('that is an instant is stored in UTC with milliseconds, so that texts sort by time', () => {
    const written = { at: '2026-03-01T00:30:00+01:00', times: ['2026-02-28T23:30:00.12Z'], other: 1 };
    const utc = { at: '2026-02-28T23:30:00.000Z', times: ['2026-02-28T23:30:00.120Z'], other: 1 };
    expect({ ...stored(written) }).toEqual(utc);
    expect({ ...stored({ within: { at: written.at } }) }).toEqual({ within: { at: utc.at } });
    const set = { kind: 'set', path: ['within', 'at'], value: written.at, as: undefined } as const;
    expect(definitions.checkUpdate('notes', set, 'set')).toEqual({ ...set, value: utc.at });
  });
});

describe('an option of a field', () => {
  it.each([
    [{ kind: 'string', unique: 'yes' }, 'its unique must be true, false or'],
    [{ kind: 'id', onCreate: 'me' }, "its onCreate must be now, or a claim such as claim('sub')"],
    [{ kind: 'id', onWrite: { $now: true } }, 'its onWrite is now, which only a dateTime or a date can hold'],
    [{ kind: 'date', onCreate: { $now: true }, onWrite: { $now: true } }, 'so it cannot have onWrite'],
    [{ kind: 'id', onCreate: { $claim: 'sub' }, default: 'x' }, 'so it cannot have a default'],
    [{ kind: 'int', sequencePer: 1 }, 'its per must be the name of a field'],
    [{ kind: 'string', minLenght: 1 }, 'minLenght is not an option of a string: did you mean minLength?'],
    [{ kind: 'boolean', min: 1 }, 'min is not an option of a boolean'],
    [{ kind: 'string', minLength: 3, maxLength: 2 }, 'its minLength, 3, is greater than its maxLength, 2'],
    [{ kind: 'string', maxLength: -1 }, 'its maxLength must be a whole number'],
    [{ kind: 'string', pattern: '^a' }, 'its pattern must be a regular expression'],
    [{ kind: 'string', pattern: /a/g }, 'without the flags g and y'],
    [{ kind: 'string', deprecated: true }, 'its deprecated must be a string'],
    [{ kind: 'int', min: 'a' }, 'its min is a string, and the field an int'],
    [{ kind: 'counter', min: '0' }, 'its min is a string, and the field a counter'],
    [{ kind: 'counter', min: Number.NaN }, 'min'],
    [{ kind: 'decimal', scale: 1.5 }, 'its scale must be a whole number, 0 or more'],
    [{ kind: 'decimal', scale: 1, default: '0.25' }, 'must have at most 1 decimal place, not 0.25'],
    [{ kind: 'float', scale: 2 }, 'scale is not an option of a float'],
    [{ kind: 'counter', max: 9 }, 'max is not an option of a counter'],
    [{ kind: 'int', min: 2, max: 1 }, 'its min, 2, is greater than its max, 1'],
    [{ kind: 'string', values: ['A'] }, 'values is not an option of a string'],
    [{ kind: 'int', format: 'email' }, 'format is not an option of an int'],
    [{ kind: 'string', format: 'uuid' }, 'uuid is not a format: use email(), url(), or the option pattern'],
    [{ kind: 'list', of: { kind: 'int' }, requierd: true }, 'did you mean required?'],
    [
      { kind: 'string', default: { $claim: 'sub' } },
      'its default must be a fixed value: for a claim or the time, use onCreate',
    ],
    [{ kind: 'int', max: { $claim: 'limit' } }, 'its max must be a fixed value'],
    [{ kind: 'enumeration', values: ['A'] }, 'the name of its enumeration'],
    [{ kind: 'enumeration', name: 'Status', values: [] }, 'needs a list of names'],
    [{ kind: 'enumeration', name: 'Status', values: ['A', 'A'] }, 'has A twice'],
    [{ kind: 'enumeration', name: 'Status', values: ['not started'] }, '"not started" cannot be a value'],
    [{ kind: 'enumeration', name: 'String', values: ['A'] }, 'its type String is taken by GraphQL itself'],
    [{ kind: 'reference', to: 'notes', onRemove: 'forget' }, "its onRemove must be 'clear' or 'removeDependents'"],
  ])('that is faulty is reported with its field: %j', (field, said) => {
    const faults = faultsOf({ notes: { type: 'Note', fields: { a: field } } });
    expect(faults[0]).toContain(`collection "notes", field a: `);
    expect(faults[0]).toContain(said);
  });

  it('may make two fields share an enumeration, if its values are the same', () => {
    const both = (values: readonly [string, ...string[]]) => ({
      notes: collection('Note', { status: enumeration('Status', ['A', 'B']) }),
      tasks: collection('Task', { steps: list(map({ status: enumeration('Status', values) })) }),
    });
    expect(faultsOf(both(['A', 'B']))).toEqual([]);
    expect(faultsOf(both(['A', 'C']))).toEqual([
      'collection "tasks", field steps.status: Status has other values than in collection "notes", field status: rename one of them',
    ]);
  });
});

describe('a reference', () => {
  const faults = (fields: Parameters<typeof collection>[1], other: Parameters<typeof collection>[1] = { a: int() }) =>
    faultsOf({ notes: collection('Note', fields), projects: collection('Project', other) });

  it.each([
    [{ a: reference('project') }, 'there is no collection project: did you mean projects?'],
    [{ a: list(reference('projects')) }, 'a reference cannot be inside a list or a mapOf'],
    [{ a: reference('projects'), aId: int() }, 'the API shows its id as aId, which is a field already'],
    [{ a: reference('projects', { reverse: 'a' }) }, 'its reverse, a, is a field of projects already'],
    [{ a: reference('projects', { reverse: 'no-name' }) }, 'its reverse, no-name, cannot be the name of a field'],
    [{ a: reference('projects', { reverse: 'n' }), b: reference('projects', { reverse: 'n' }) }, 'its reverse, n, is'],
    [{ a: reference('projects', { onRemove: 'clear', required: true }) }, 'it is required, so that onRemove cannot'],
  ])('that leads nowhere or takes a name is reported with its field: %#', (fields, said) => {
    expect(faults(fields)).toEqual([expect.stringContaining(said)]);
  });

  it('with a reverse field has an index', () => {
    const { indexes } = checkDefinitions({
      notes: collection('Note', { a: reference('notes', { reverse: 'b' }), c: reference('notes') }),
    });
    expect(indexes).toEqual([{ collection: 'notes', fields: [{ kind: 'value', path: ['a'] }] }]);
  });
});

describe('a renamed field', () => {
  it.each([
    [{ a: int({ was: 'b' }), b: int() }, 'field a: its former name, b, is that of another field'],
    [{ a: int({ was: 'c' }), b: int({ was: 'c' }) }, 'field b: its former name, c, is that of another field'],
    [{ a: int({ was: ['c', 'd'] }), b: int({ was: 'd' }) }, 'field b: its former name, d, is that of another field'],
    [{ a: int({ was: ['c', '_id'] }) }, 'field a: its option was must be the former name of the field'],
    [{ a: int({ was: '_id' }) }, 'field a: its option was must be the former name of the field'],
    [
      { a: list(map({ b: int({ was: 'c' }) })) },
      'field a.*.b: a field inside a list or a mapOf cannot have a former name',
    ],
  ])('needs a former name that nothing else has: %#', (fields, said) => {
    expect(faultsOf({ notes: collection('Note', fields) })).toEqual([expect.stringContaining(said)]);
  });

  it('has its new name in rules, which test the value where it is stored', () => {
    const allowed = (was: string | undefined, name: 'owner' | 'author') => {
      const fields = { [name]: string({ was }), likes: counter() };
      const own = signedIn({ [name]: { eq: claim('sub') } });
      const byPath = signedIn(path(name).eq('ann'), { only: { set: [name] } });
      return checkDefinitions({ notes: collection('Note', fields, { access: { read: own, update: byPath } }) }).get(
        'notes',
      );
    };
    // As JSON: each rule has functions of its own.
    expect(JSON.stringify(allowed('owner', 'author')?.access)).toBe(
      JSON.stringify(allowed(undefined, 'owner')?.access),
    );
  });
});

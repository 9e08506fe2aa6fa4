import { describe, expect, it } from 'vitest';
import type { FieldDefinition } from '../../definitions/definitions.ts';
import { readAs } from '../../definitions/kinds.ts';
import type { Value } from '../../replica/values/value.ts';

type Kind = 'id' | 'string' | 'int' | 'int64' | 'uint64' | 'decimal' | 'date' | 'dateTime';

describe('a value that is read as the kind of its field', () => {
  it.each<[Kind, Value, Value]>([
    ['decimal', '9.50', '9.50'],
    ['decimal', 1.98, '1.98'],
    ['decimal', 1e-7, '0.0000001'],
    ['decimal', -1.5e21, '-1500000000000000000000'],
    ['decimal', 2n ** 63n, '9223372036854775808'],
    ['decimal', '+01.50', '1.50'],
    ['decimal', '150E-2', '1.50'],
    ['decimal', '-.5', '-0.5'],
    ['decimal', '5.', '5'],
    ['id', 7, '7'],
    ['id', 2n ** 60n, '1152921504606846976'],
    ['id', '007', '007'],
    ['int64', '-5', -5],
    ['int64', '1234567890123456789', 1234567890123456789n],
    ['uint64', '18446744073709551615', 2n ** 64n - 1n],
    ['date', '2026-03-01 00:00:00', '2026-03-01'],
    ['date', '2026-03-01T00:00:00.000Z', '2026-03-01'],
    ['dateTime', '2026-03-01 10:00:00+00', '2026-03-01T10:00:00.000Z'],
    ['dateTime', '2026-03-01 10:00:00.123456+0530', '2026-03-01T04:30:00.123Z'],
    ['dateTime', '2026-03-01 10:00:00.5 -02:00', '2026-03-01T12:00:00.500Z'],
    ['dateTime', '2026-03-01 10:00:00 UTC', '2026-03-01T10:00:00.000Z'],
    ['dateTime', '2026-03-01t10:00z', '2026-03-01T10:00:00.000Z'],
    ['dateTime', '20260301T100000,25Z', '2026-03-01T10:00:00.250Z'],
    ['dateTime', '2026-02-28T24:00:00Z', '2026-03-01T00:00:00.000Z'],
    ['dateTime', null, null],
  ])('has one stored form: the %s %s is %s', (kind, given, value) => {
    expect(readAs({ kind }, given)).toEqual({ value });
  });

  it.each<[Kind, Value, string]>([
    ['decimal', '1,5', 'not "1,5"'],
    ['decimal', '.', 'not "."'],
    ['decimal', '1e999999999', 'a decimal number'],
    ['decimal', true, 'not true'],
    ['id', 1.5, 'not 1.5'],
    ['id', 2 ** 60, 'may have lost digits: give it as a string'],
    ['int64', 2 ** 60, 'may have lost digits: give it as a string'],
    ['int64', '9223372036854775808', 'an integer of 64 bits'],
    ['int64', '', 'an integer of 64 bits'],
    ['uint64', '-1', 'not negative'],
    ['int', '5', 'not a string'],
    ['string', 5, 'not 5'],
    ['date', '2026-03-01T00:00:00+02:00', 'a day such as'],
    ['date', '2026-03-01 10:00:00', 'a day such as'],
    ['dateTime', '2026-03-01 10:00:00', '"2026-03-01 10:00:00" has no time zone: add Z'],
    ['dateTime', '2026-02-30T10:00:00Z', 'an instant such as'],
    ['dateTime', '2026-03-01T10:00:00+25:00', 'an instant such as'],
    ['dateTime', 1772359200, 'an instant such as'],
  ])('is never guessed: the %s %s has the problem: %s', (kind, given, problem) => {
    expect(readAs({ kind }, given)).toEqual({ problem: expect.stringContaining(problem), at: [] });
  });

  it('is read within lists and maps, where a problem has its place', () => {
    const prices: FieldDefinition = { kind: 'mapOf', of: { kind: 'list', of: { kind: 'decimal' } } };
    const field: FieldDefinition = { kind: 'map', fields: { prices } };
    expect(readAs(field, { prices: { eur: [1, '2.0'] }, other: 3 })).toEqual({
      value: { prices: { eur: ['1', '2.0'] }, other: 3 },
    });
    expect(readAs(field, { prices: { eur: [1, 'two'] } })).toMatchObject({ at: ['prices', 'eur', 1] });
  });
});

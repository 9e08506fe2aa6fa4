import * as fc from 'fast-check';
import { expect, it, vi } from 'vitest';
import { withNumbersRead } from '../../../replica/values/json-numbers.ts';

const marked = (text: string): unknown =>
  withNumbersRead(
    JSON.parse(text),
    text,
    () => true,
    (digits) => `read ${digits}`,
  );

it('reads each number that a double prints otherwise, wherever it stands, and leaves strings alone', async () => {
  const number = fc.oneof(
    fc.stringMatching(/^-?(0|[1-9]\d{0,24})(\.\d{1,20})?([eE][+-]?\d{1,3})?$/),
    fc.constantFrom('-0', '1.50', '0.0000001', '9007199254740993'),
  );
  const space = fc.constantFrom('', ' ', '\r\n\t');
  await fc.assert(
    fc.property(number, space, space, (digits, before, after) => {
      const value = String(Number(digits)) === digits ? Number(digits) : `read ${digits}`;
      const json = `${before}${digits}${after}`;
      expect(marked(json)).toBe(value);
      expect(marked(`[${json}]`)).toEqual([value]);
      expect(marked(`[0.5,${json},1]`)).toEqual([0.5, value, 1]);
      expect(marked(`{"a":"[${digits}]","b":${json}}`)).toEqual({ a: `[${digits}]`, b: value });
    }),
  );
});

it('does not parse again what JavaScript has written', () => {
  const json = { at: '2026-03-01T10:00:00.000Z', values: [0.1 + 0.2, 1e21, 2 ** 60] };
  expect(withNumbersRead(json, JSON.stringify(json), () => true, String)).toBe(json);
});

it.each([',1.0,1.0,', '",1.0,1.0,', ',1.0,1.0,\\'])('asks about no number within the string %s', (inner) => {
  const text = `{${JSON.stringify(inner)}:[${JSON.stringify(inner)},2.50]}`;
  const isWanted = vi.fn(() => false);
  withNumbersRead(JSON.parse(text), text, isWanted, String);
  expect(isWanted.mock.calls).toEqual([['2.50']]);
});

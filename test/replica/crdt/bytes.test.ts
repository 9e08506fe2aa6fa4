import * as fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import { MalformedBytesError } from '../../../common/errors.ts';
import { ByteReader } from '../../../replica/codec/byte-reader.ts';
import { ByteWriter } from '../../../replica/codec/byte-writer.ts';
import { StringTable } from '../../../replica/codec/strings.ts';
import { mostBytes, readRareText, readText, writeText } from '../../../replica/codec/text.ts';
import { scaled } from '../../seed.ts';

/** Short and long texts, with characters of one to four bytes. */
const texts = fc.oneof(
  fc.string({ maxLength: 60 }),
  fc.string({ unit: 'binary', maxLength: 60 }),
  fc.constantFrom('', '\0', '\ufeff', 'é', 'x'.repeat(40), 'x'.repeat(41), `${'x'.repeat(39)}é`),
);

describe('texts', () => {
  it('are encoded as UTF-8, as the platform does it, and decoded again', async () => {
    await fc.assert(
      fc.property(texts, fc.nat(9), (text, at) => {
        const into = new Uint8Array(at + mostBytes(text));
        const written = writeText(text, into, at);
        expect(Buffer.from(into.subarray(at, at + written))).toEqual(Buffer.from(text));
        expect(readText(into, at, written)).toBe(text);
        expect(readRareText(into, at, written)).toBe(text);
      }),
      { numRuns: scaled(1000) },
    );
  });

  it('of arbitrary bytes are decoded as the platform does it, or refused if it refuses them', async () => {
    const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    const attempt = (read: () => string): string | undefined => {
      try {
        return read();
      } catch {
        return undefined;
      }
    };
    await fc.assert(
      fc.property(
        fc.oneof(fc.uint8Array({ maxLength: 60 }), fc.uint8Array({ min: 0xe0, max: 0xe9, maxLength: 1 })),
        (bytes) => {
          const expected = attempt(() => decoder.decode(bytes));
          expect(attempt(() => readText(bytes, 0, bytes.length))).toBe(expected);
          expect(attempt(() => readRareText(bytes, 0, bytes.length))).toBe(expected);
        },
      ),
      { numRuns: scaled(1000) },
    );
  });

  it('are not mistaken for a text whose characters have the codes of their bytes', () => {
    expect(readText(Buffer.from('é'), 0, 2)).toBe('é');
    expect(() => readText(new Uint8Array([0xe9]), 0, 1)).toThrow(TypeError);
  });

  it('are not mixed up if many have the same hash', () => {
    const many = Array.from({ length: 20_000 }, (_, index) => `text ${index % 10_000}`);
    for (const text of many) expect(readText(Buffer.from(text), 0, text.length)).toBe(text);
  });
});

/** A simple encoder of varints: seven bits a byte, lowest first, in BigInt arithmetic. */
function varintOf(value: number): readonly number[] {
  const bytes: number[] = [];
  let rest = BigInt(value);
  for (; rest >= 128n; rest /= 128n) bytes.push(Number(rest % 128n) + 128);
  return [...bytes, Number(rest)];
}

describe('a writer', () => {
  it('puts the length before a sized part, whatever its length', async () => {
    const check = (outer: number, inner: number) => {
      const writer = new ByteWriter(new StringTable('FIRST_USE'));
      writer.byte(7);
      const begun = writer.beginSized();
      for (let left = outer; left > 0; left--) writer.byte(left & 0xff);
      const within = writer.beginSized();
      for (let left = inner; left > 0; left--) writer.byte(left & 0xff);
      writer.endSized(within);
      writer.endSized(begun);
      writer.byte(8);
      const fill = (length: number) => Array.from({ length }, (_, index) => (length - index) & 0xff);
      const sized = [...varintOf(inner), ...fill(inner)];
      const whole = [...varintOf(outer + sized.length), ...fill(outer), ...sized];
      expect([...writer.take()]).toEqual([7, ...whole, 8]);
    };
    for (const size of [0, 1, 126, 127, 128, 129, 8190, 8191, 8192, 16_383, 16_384, 70_000]) check(size % 300, size);
    await fc.assert(fc.property(fc.nat(400), fc.nat(400), check));
  });

  it('writes integers of any size, and a reader returns them', async () => {
    const powers = Array.from({ length: 54 }, (_, power) => 2 ** power);
    const edges = powers.flatMap((power) => [power - 1, power, power + 1]).filter(Number.isSafeInteger);
    const check = (value: number) => {
      const writer = new ByteWriter(new StringTable('FIRST_USE'));
      writer.byte(0);
      writer.varint(value);
      const bytes = writer.take();
      expect([...bytes]).toEqual([0, ...varintOf(value)]);
      expect(new ByteReader(bytes, 'an integer', 1, 'FIRST_USE').varint()).toBe(value);
    };
    for (const value of edges) check(value);
    await fc.assert(fc.property(fc.maxSafeNat(), check), { numRuns: scaled(500) });
  });

  it('returns bytes that no later write changes, whatever their length', async () => {
    await fc.assert(
      fc.property(
        fc.array(
          fc.record({
            texts: fc.array(texts, { maxLength: 30 }),
            times: fc.constantFrom(1, 1, 1, 20),
            cut: fc.boolean(),
          }),
          { minLength: 1, maxLength: 40 },
        ),
        (pieces) => {
          const strings = new StringTable('FIRST_USE');
          const [whole, other] = [new ByteWriter(strings), new ByteWriter(strings)];
          const taken: [Uint8Array, Buffer][] = [];
          for (const piece of pieces) {
            const expected: Buffer[] = [];
            whole.clear();
            other.clear();
            for (const text of Array.from({ length: piece.times }, () => piece.texts).flat()) {
              other.text(text);
              const length = Buffer.byteLength(text);
              expected.push(
                Buffer.from(length < 0x80 ? [length] : [(length % 0x80) + 0x80, length >> 7]),
                Buffer.from(text),
              );
            }
            other.float(0.5);
            expected.push(Buffer.from([0, 0, 0, 0, 0, 0, 0xe0, 0x3f]));
            whole.byte(7);
            whole.copyOf(other);
            if (!piece.cut) taken.push([whole.take(), Buffer.concat([Buffer.from([7]), ...expected])]);
          }
          for (const [bytes, expected] of taken) expect(Buffer.from(bytes)).toEqual(expected);
        },
      ),
      { numRuns: scaled(60) },
    );
  });

  it.each(['FIRST_USE', 'SECOND_USE'] as const)(
    'writes each of few or many strings once, with places from %s on',
    (places) => {
      const strings = new StringTable(places);
      const content = new ByteWriter(strings);
      const names = Array.from({ length: 40 }, (_, index) => `name ${index}`);
      for (const _ of [1, 2, 3]) for (const name of names) content.string(name);
      const writer = new ByteWriter(strings);
      writer.varint(strings.table.length);
      for (const name of strings.table) writer.text(name);
      writer.copyOf(content);

      const reader = new ByteReader(writer.take(), 'a table', 0, places);
      if (places === 'SECOND_USE') reader.table();
      else expect(reader.varint()).toBe(0);
      for (const _ of [1, 2, 3]) expect(names.map(() => reader.string())).toEqual(names);
      expect(strings.table).toHaveLength(places === 'SECOND_USE' ? 40 : 0);
      expect(reader.isAtEnd).toBe(true);
    },
  );
});

describe('a reader', () => {
  it.each([
    ['is larger than any that is safe', [0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0xff, 0x7f]],
    ['never ends', Array.from({ length: 200 }, () => 0x80)],
    ['ends late', [...Array.from({ length: 200 }, () => 0x80), 1]],
    ['is cut short', [0x80]],
  ])('refuses an integer that %s', (_, bytes) => {
    const reader = new ByteReader(Uint8Array.from(bytes), 'an integer', 0, 'FIRST_USE');
    expect(() => reader.varint()).toThrow(MalformedBytesError);
  });

  it('reads only up to the end of a part, and skips unknown fields in it', () => {
    const bytes = Uint8Array.of(5, 1, 7, 2, 0, 0, 9, 0x80);
    const reader = new ByteReader(bytes, 'something', 0, 'FIRST_USE');
    const outer = reader.enter(reader.varint());
    expect(reader.varint()).toBe(1);
    reader.leave(outer);
    expect(reader.varint()).toBe(9);
    const inner = reader.enter(1);
    expect(() => reader.varint()).toThrow(/too early/);
    expect(inner).toBe(bytes.length);
  });
});

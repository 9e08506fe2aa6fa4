/** Random damage to bytes, and the allowed outcomes of decoding them. */
import * as fc from 'fast-check';
import { MalformedBytesError, UnknownFormatError } from '../../../common/errors.ts';

/** @returns the decoded value, or the code of an error that decoding may throw @throws any other error */
export function outcomeOf<Value>(decode: () => Value): { readonly value: Value } | { readonly code: string } {
  try {
    return { value: decode() };
  } catch (error) {
    if (error instanceof MalformedBytesError || error instanceof UnknownFormatError) return { code: error.code };
    throw error;
  }
}

/** A damage: some bytes are replaced, removed or inserted. */
export interface Damage {
  readonly at: number;
  readonly length: number;
  readonly instead: Uint8Array;
}

export function damaged(original: Uint8Array, damages: readonly Damage[]): Uint8Array {
  let bytes = Buffer.from(original);
  for (const { at, length, instead } of damages) {
    const from = at % (bytes.length + 1);
    bytes = Buffer.concat([bytes.subarray(0, from), instead, bytes.subarray(from + length)]);
  }
  return bytes;
}

export const damages: fc.Arbitrary<readonly Damage[]> = fc.array(
  fc.oneof(
    {
      weight: 3,
      arbitrary: fc.record({
        at: fc.nat(),
        length: fc.constant(1),
        instead: fc.uint8Array({ minLength: 1, maxLength: 1 }),
      }),
    },
    {
      weight: 1,
      arbitrary: fc.record({ at: fc.nat(), length: fc.nat({ max: 3 }), instead: fc.uint8Array({ maxLength: 3 }) }),
    },
  ),
  { minLength: 1, maxLength: 3 },
);

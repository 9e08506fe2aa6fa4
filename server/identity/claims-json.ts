/** Claims as JSON text. Ids of users and tenants are often integers of 64 bits, which JSON.parse would round. */
import { jsonFromValue, objectFromJson } from '../../replica/values/json.ts';
import { maximumUint64, minimumInt64, type ValueObject } from '../../replica/values/value.ts';

/**
 * An integer above 2^53 becomes a bigint; one of more than 64 bits becomes the text of its digits.
 * @param argument the name of the claims in errors
 * @throws {SyntaxError} @throws {BadUserInputError} it is no object, or a claim cannot be a value
 */
export function parseClaims(text: string, argument: string): ValueObject {
  // This refuses a nesting that would overflow the stack of the reviver.
  const rounded = objectFromJson(JSON.parse(text), argument);
  return /\d{16}/.test(text) ? objectFromJson(JSON.parse(text, exactly), argument) : rounded;
}

function exactly(_key: string, value: unknown, { source = '' }): unknown {
  if (!/^-?\d{16,}$/.test(source)) return value;
  const integer = BigInt(source);
  return integer < minimumInt64 || integer > maximumUint64 ? source : integer;
}

/** Writes a bigint as a JSON number, as issuers do. */
export const stringifyClaims = (claims: ValueObject): string =>
  JSON.stringify(jsonFromValue(claims), (_key, value) => {
    const digits: unknown = value?.$int64 ?? value?.$uint64;
    return typeof digits === 'string' && Object.keys(value).length === 1 ? JSON.rawJSON(digits) : value;
  });

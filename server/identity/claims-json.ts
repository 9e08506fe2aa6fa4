/** Claims as JSON text. Ids of users and tenants are often integers of 64 bits, which JSON.parse would round. */
import { jsonFromValue, objectFromJson } from '../../replica/values/json.ts';
import { maximumUint64, minimumInt64, type ValueObject } from '../../replica/values/value.ts';

const stringOrNumber = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g;

/**
 * An integer above 2^53 becomes a bigint; one of more than 64 bits becomes the text of its digits.
 * @param argument the name of the claims in errors
 * @throws {SyntaxError} @throws {BadUserInputError} it is no object, or a claim cannot be a value
 */
export function parseClaims(text: string, argument: string): ValueObject {
  // First as it is: the error quotes the text, and the pattern relies on valid JSON.
  const rounded: unknown = JSON.parse(text);
  const exact = text.replace(stringOrNumber, exactly);
  return objectFromJson(exact === text ? rounded : JSON.parse(exact), argument);
}

function exactly(token: string): string {
  if (!/^-?\d{16,}$/.test(token)) return token;
  const integer = BigInt(token);
  if (integer < minimumInt64 || integer > maximumUint64) return `"${token}"`;
  return `{"${integer < 0 ? '$int64' : '$uint64'}":"${token}"}`;
}

/** Writes a bigint as a JSON number, as issuers do. */
export const stringifyClaims = (claims: ValueObject): string =>
  JSON.stringify(jsonFromValue(claims)).replace(/\{"\$u?int64":"(-?\d+)"\}/g, '$1');

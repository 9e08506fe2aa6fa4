/** Compares the states that two causality tokens name. */
import { decodeToken } from '../../../replica/names/causality-token.ts';

/** Whether the first state lacks writes of the second. Undefined if the tokens are not comparable, as across sites. */
export function isBehind(token = '', otherToken = ''): boolean | undefined {
  try {
    const one = decodeToken(token, 'token');
    const other = decodeToken(otherToken, 'token');
    if (one.log !== other.log) return undefined;
    if (one.position !== other.position) return one.position < other.position;
    return [...other.journaled].some(([origin, number]) => (one.journaled.get(origin) ?? 0) < number);
  } catch {
    return undefined;
  }
}

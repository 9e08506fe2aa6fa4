/** A device has only some claims of a cookie. A resolver that asks about any other must run at the server. */
import type { ValueObject } from '../../replica/values/value.ts';
import { passingClaims } from '../../resolvers/typed/shared-tools.ts';
import { NotSyncedError } from './results.ts';

export class WithheldClaimError extends NotSyncedError {
  override get details() {
    return { option: 'deviceClaims' };
  }
}

/**
 * The claims as a shared resolver sees them. The device cannot tell whether another claim exists, so testing for one
 * and listing the claims count as reading it.
 * @param known the names for which the device has the claim, or knows that there is none
 */
export function guardedClaims(
  claims: ValueObject,
  known: readonly string[],
  interrupt: (error: WithheldClaimError) => never,
): ValueObject {
  function check(name: string | symbol): void {
    if (typeof name === 'symbol' || known.includes(name) || passingClaims.has(name)) return;
    const remedy = 'if users may know it, add it to deviceClaims';
    interrupt(new WithheldClaimError(`the cookie's claim ${JSON.stringify(name)} needs the server: ${remedy}`));
  }
  const checked =
    <Result>(read: (target: ValueObject, name: string | symbol) => Result) =>
    (target: ValueObject, name: string | symbol): Result => {
      check(name);
      return read(target, name);
    };
  const listing = "a list of the cookie's claims needs the server: read each by its name, and add it to deviceClaims";
  return new Proxy(claims, {
    get: checked(Reflect.get),
    has: checked(Reflect.has),
    getOwnPropertyDescriptor: checked(Reflect.getOwnPropertyDescriptor),
    ownKeys: () => interrupt(new WithheldClaimError(listing)),
  });
}

/** V31. A device answers a mutation before its transaction has an id, so it gives an alias. */
import { fenceFingerprint, storedKeyOf } from '../../access/operation-keys.ts';
import { aliasPrefix, keyOfGeneration } from '../../common/operation-names.ts';
import { requestIdOf } from '../../replica/names/event-id.ts';
import type { Context } from '../context.ts';

/** Each refusal for a lost upload fences one key of an operation. */
const mostGenerations = 100;

/** @returns the id for an alias of one of the principal's transactions, and any other name as it is */
export function transactionNamed(name: string, { principal, replica }: Context): string {
  if (!name.startsWith(aliasPrefix)) return name;
  for (let generation = 0; generation < mostGenerations; generation += 1) {
    const key = storedKeyOf(principal, keyOfGeneration(name.slice(aliasPrefix.length), generation));
    const fingerprint = replica.keys.fingerprintOf(key);
    if (fingerprint === undefined) break;
    if (fingerprint !== fenceFingerprint) return requestIdOf({ key, fingerprint });
  }
  return name;
}

/** Where a device finds the server's number for a call of the tool `count`. */
import { identityKey } from '../../../common/identity-key.ts';
import type { CountCall } from '../../../resolvers/counts.ts';
import type { SharedContext } from '../../../resolvers/shared-context.ts';
import type { Address, ServerValues } from './server-values.ts';

/** The contexts whose readers answer a count that the rows do not cover. */
export const countAnswers = new WeakMap<SharedContext, (call: CountCall) => number>();

/** A number belongs to no document and no field, because the same count has the same number everywhere. */
export const addressOfCount = (key: string): Address => ({ owner: undefined, place: '', path: [identityKey, key] });

export const isAddressOfCount = ({ owner, path }: Address): boolean => owner === undefined && path[0] === identityKey;

/** Has the value `true` if a field's resolver has run with the server's numbers, so its own value is not stored. */
export const addressOfCountMark = (field: Address): Address => ({ ...field, path: [...field.path, '__counted'] });

export function countIn(values: ServerValues | undefined, key: string): number | undefined {
  const count = values?.at(addressOfCount(key));
  return typeof count === 'number' ? count : undefined;
}

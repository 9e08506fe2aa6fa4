/** Limits so small that a few documents take the ways of millions. */
import { siteLimits } from '../../../common/limits/linked-sites.ts';

/** Changes some limits of linked sites until it is disposed. */
export function lowered(values: Partial<Record<keyof typeof siteLimits, number>>): Disposable {
  const former = { ...siteLimits };
  Object.assign(siteLimits, values);
  return { [Symbol.dispose]: () => void Object.assign(siteLimits, former) };
}

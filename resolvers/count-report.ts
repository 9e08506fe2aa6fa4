/** Collects the numbers that the shared resolvers of one query have counted, for the device that has asked. */
import { identityKey } from '../common/identity-key.ts';
import { serverValueLimits } from '../common/limits/server-values.ts';
import { type CountCall, keyOfCount } from './counts.ts';

type Data = Record<string, unknown>;

export class CountReport {
  /** Undefined unless a device has asked, so that other requests pay for no hashes. */
  #byKey: Map<string, number> | undefined;

  begin(): void {
    this.#byKey = new Map();
  }

  count(call: CountCall): number {
    const count = call.run();
    if (this.#byKey && this.#byKey.size < serverValueLimits.counts) this.#byKey.set(keyOfCount(call), count);
    return count;
  }

  /**
   * The numbers take the place of the root's identity. There they travel in the patches of a watched query and in
   * cached results, and clients remove them together with that member.
   */
  addTo(data: Data): Data {
    return this.#byKey?.size ? { ...data, [identityKey]: Object.fromEntries(this.#byKey) } : data;
  }
}

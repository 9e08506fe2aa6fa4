/** What a site tells a client that has a list of addresses. The server and the device share this file. */
import type { Filter } from '../../replica/query/filters/filter.ts';

/** Of one collection at a spoke. `local`: the spoke has documents of its own, which the hub never gets. */
export type HeldPart = 'all' | 'none' | 'local' | Filter;

/** The member `site` of the answer to a probe. */
export interface SiteReport {
  readonly isSpoke: boolean;
  /** From `heldText`, if the probe has asked a spoke for it. */
  readonly held?: string;
}

export const heldText = (parts: ReadonlyMap<string, HeldPart>): string =>
  JSON.stringify([...parts], (_, value) => (typeof value === 'bigint' ? { $bigint: `${value}` } : value));

/** By collection. The spoke has nothing of the others. */
export const heldIn = (text: string): ReadonlyMap<string, HeldPart> =>
  new Map(JSON.parse(text, (_, value) => (typeof value?.$bigint === 'string' ? BigInt(value.$bigint) : value)));

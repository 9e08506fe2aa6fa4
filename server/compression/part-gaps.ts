/** The placeholders in an event of `sync` for the parts that other devices get too. */
import { randomUUID } from 'node:crypto';
import type { SharedJson } from '../../resolvers/sync/shared-json.ts';

export interface SharedPart {
  /** The key of the scope whose rows these are; undefined for a part of the manifest. */
  readonly scope: string | undefined;
  readonly shared: SharedJson;
}

/** The number of the part follows it. No client learns it, so no document contains it. */
export const partGap = randomUUID();

export const isPartGap = (value: unknown): boolean => typeof value === 'string' && value.startsWith(partGap);

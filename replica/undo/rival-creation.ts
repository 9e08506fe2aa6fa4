/** If somebody else has created the same id, the document stays, and the undo takes only its own values out. */

import type { Intent } from '../crdt/delta.ts';
import { livenessOf } from '../crdt/node.ts';
import { distinctDots } from '../crdt/observed.ts';
import { hasSiblings } from '../crdt/unsettled.ts';
import type { ServerWrites } from '../versions.ts';
import type { Change, MaybeNode } from './restoration.ts';
import { originalOf } from './restored-stamps.ts';
import { isDisputed, isEntryOf, stampsIn } from './rivals.ts';

export interface RivalCreation {
  /** The fields to undo. */
  readonly keys: readonly string[];
  /** They leave the root one creator. */
  readonly changes: readonly Change[];
}

/** @param created the root as the undone transaction left it @returns undefined unless the entries prove a rival */
export function rivalCreation(created: MaybeNode, present: MaybeNode, server: ServerWrites): RivalCreation | undefined {
  if (!created?.map || !present?.map || !(present.map.presence.length > 1 || hasSiblings(present))) return undefined;
  const isOwn = isEntryOf(created);
  const { presence } = present.map;
  const own = presence.find(isOwn);
  const rivals = presence.filter((stamp) => !isOwn(stamp));
  const keys = [...created.map.keys()];
  if (rivals.length === 0) {
    const isCrossed = (key: string) => {
      const node = present.map?.get(key);
      return isDisputed(node) && stampsIn(node).some((stamp) => isOwn(stamp) && !stamp.isDefault);
    };
    // A backdated upsert that found the document has neither defaults nor server-set values of its own (R2).
    const isGiven = (key: string) => livenessOf(created.map?.get(key)) !== 1 && !server.isSetByServer([key]);
    return keys.some(isCrossed) ? { keys: keys.filter(isGiven), changes: [] } : undefined;
  }
  // R2. Later writes from the undone creator's side must not pass for the rival's.
  const hasSequels = stampsIn(present).some((stamp) => stamp.origin === own?.origin && !isOwn(stamp));
  if (own === undefined || rivals.length > 1 || hasSequels) return undefined;
  const original = originalOf(rivals);
  const intent: Intent = { original, observed: distinctDots(presence), kind: 'makeMap', path: [], isDefault: false };
  return { keys, changes: [{ path: ['_id'], wanted: undefined, intents: [intent] }] };
}

/** X9. The system documents by which a spoke learns of the hub's erasures, and reports on its own part. */
import { documentValue } from '../../replica/crdt/document.ts';
import {
  erasuresCollection,
  hubErasuresCollection,
  hubTombstonesCollection,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { Shadows, SharedCollection } from '../../replica/sites.ts';
import { lastErasureIn } from '../../uploads/erased.ts';

export const receiptsCollection = '__erasureReceipts';

export const receiptId = (erasure: string, spoke: string): string => `${erasure} ${spoke}`;

const shadowed = (name: string, collection: string, fieldsOf: Shadows['fieldsOf']): SharedCollection => ({
  ...{ collection: name, filter: undefined, mayWrite: false },
  shadows: { collection, filter: { kind: 'and', filters: [] }, fieldsOf },
});

const fromHub = [
  shadowed(hubTombstonesCollection, tombstonesCollection, (tombstone) => {
    const { state } = tombstone;
    const { erasure = '' } = documentValue(state);
    const time = lastErasureIn(tombstone);
    // A late upload to the hub says nothing about an equal upload to a spoke.
    if (time === 0) return [];
    return Object.entries({ erasure, time, origin: state.lastStamp.origin, number: state.lastStamp.number });
  }),
  shadowed(hubErasuresCollection, erasuresCollection, ({ state }) => {
    const { time: requestedAt = 0, removedAt } = documentValue(state);
    return Object.entries(removedAt ? { requestedAt, removedAt } : { requestedAt });
  }),
];

/** What the scope of each spoke has for erasures. */
export const erasureScopeOf = (spoke: string): readonly SharedCollection[] => [
  ...fromHub,
  { collection: receiptsCollection, filter: { kind: 'eq', path: ['spoke'], value: spoke }, mayWrite: true },
];

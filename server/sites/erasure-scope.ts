/** X9. The system documents by which a spoke learns of the hub's erasures, and reports on its own part. */
import { putRecord } from '../../access/erasure.ts';
import { documentValue } from '../../replica/crdt/document.ts';
import {
  erasuresCollection,
  hubErasuresCollection,
  hubTombstonesCollection,
  tombstonesCollection,
} from '../../replica/erasure/tombstones.ts';
import type { Replica } from '../../replica/replica.ts';
import type { HorizonStore, Shadows, SharedCollection, Spoke } from '../../replica/sites.ts';
import { lastErasureIn } from '../../uploads/erased.ts';
import { writeEach } from '../deciders/records.ts';

export const receiptsCollection = '__erasureReceipts';
export const outdatedSpokesCollection = '__spokesWithoutErasure';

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
    // X48. A late upload to the hub says nothing about an equal upload to a spoke.
    if (time === 0) return [];
    return Object.entries({ erasure, time, origin: state.lastStamp.origin, number: state.lastStamp.number });
  }),
  shadowed(hubErasuresCollection, erasuresCollection, ({ state }) => {
    const { time: requestedAt = 0, removedAt } = documentValue(state);
    return Object.entries(removedAt ? { requestedAt, removedAt } : { requestedAt });
  }),
];

/** X16 */
export const horizonsOf = (replica: Replica, spoke: string): HorizonStore => ({
  read() {
    const record = replica.watches.reader.get(outdatedSpokesCollection, spoke);
    return JSON.parse(String((record && documentValue(record.state).horizons) ?? '[]'));
  },
  write: (horizons) =>
    writeEach(replica, [spoke], (writer) =>
      putRecord(writer, outdatedSpokesCollection, spoke, { horizons: JSON.stringify(horizons) }),
    ),
});

/** Notes whether a spoke's release knows erasures. @returns what its scope gains @throws {StoreUnavailableError} */
export async function enrolForErasures(replica: Replica, spoke: string, erases: boolean): Promise<Spoke['scope']> {
  const wasOutdated = replica.watches.reader.get(outdatedSpokesCollection, spoke) !== undefined;
  if (erases === wasOutdated)
    await writeEach(replica, [spoke], (writer) =>
      erases ? writer.remove(outdatedSpokesCollection, spoke) : putRecord(writer, outdatedSpokesCollection, spoke, {}),
    );
  const filter = { kind: 'eq', path: ['spoke'], value: spoke } as const;
  return erases ? [...fromHub, { collection: receiptsCollection, filter, mayWrite: true }] : [];
}

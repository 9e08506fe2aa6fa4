import { expect, it } from 'vitest';
import { nextPlace } from '../../../../replica/sync/snapshots/places.ts';
import { MemoryBucket } from '../../memory-bucket.ts';

const snapshotBucket = new MemoryBucket();

it.each([
  { site: 'all replicas name the bucket', place: snapshotBucket },
  { site: 'a replica lacks the setting', areAlike: false, place: 'REDIS' },
  { site: 'the replica has not heard its peers yet', hasListened: false, place: undefined },
])('the first generation has its place if $site', ({ place, ...site }) => {
  const { areAlike = true, hasListened = true } = site;
  const peers = { hasListened: () => hasListened, allStoreIn: () => areAlike };

  expect(nextPlace({ snapshotBucket, peers }, undefined)).toBe(place);
});

/** Opens the store of a server, with the buckets of its site's snapshots. */
import type { Bucket } from '../replica/log/bucket.ts';
import { openStore, type Store, type StoreOptions } from '../replica/store/store.ts';
import { openBucket } from '../uploads/blobs/open-bucket.ts';
import type { Configuration } from './config/configuration.ts';

type Addresses = Pick<Configuration, 'snapshotBucket' | 'formerSnapshotBucket'>;

/** @param closers gets what closes the buckets and the store */
export async function openStoreWithBuckets(
  settings: Addresses & Pick<Configuration, 'redisIsDurable'>,
  options: StoreOptions,
  closers: AsyncDisposableStack,
  storeOf: typeof openStore = openStore,
): Promise<Store> {
  const opened: Disposable[] = [];
  const open = async (address: Addresses['snapshotBucket']): Promise<Bucket | undefined> => {
    const bucket = address && (await openBucket(address));
    if (bucket) opened.push(bucket);
    return bucket;
  };
  let store: Store | undefined;
  // The buckets close first: a replica that closes waits for its requests, which a silent bucket would hold up.
  closers.defer(async () => {
    for (const bucket of opened) bucket[Symbol.dispose]();
    await store?.close();
  });
  const snapshotBucket = await open(settings.snapshotBucket);
  const formerSnapshotBucket = await open(settings.formerSnapshotBucket);
  store = await storeOf({ ...options, redisIsDurable: settings.redisIsDurable, snapshotBucket, formerSnapshotBucket });
  return store;
}

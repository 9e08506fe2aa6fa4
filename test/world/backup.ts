/** Backups of simulated disks. The commands copy LMDB files, so only their steps around the copy are the product's. */
import { erasedIn } from '../../cli/site/erasure-lists.ts';
import { tombstoneId } from '../../replica/erasure/tombstones.ts';
import { restorerName } from '../../replica/forgetting.ts';
import type { Replica } from '../../replica/replica.ts';
import { awaitWrites } from '../../server/backup/await-writes.ts';
import { carry, type Erased } from '../../server/erasure/carried.ts';
import { type DiskContents, emptyDisk } from '../simulation/disk.ts';
import type { Host } from './host.ts';
import type { WorldServer } from './server.ts';

export interface Backup {
  readonly disk: DiskContents;
  /** By their hashes. */
  readonly files: ReadonlyMap<string, Buffer>;
}

/** @param holders have the site's files @throws {Error} the copy would lack answered writes */
export async function backUp(server: WorldServer, holders: readonly Host[]): Promise<Backup> {
  const { disk, link, process } = server;
  if (process === undefined) throw new Error(`${server.name} is down`);
  const replica = {
    folderHead: async () => disk.contents.kept.whole?.head,
    siteHead: async () => link.server.redis.head(),
    hasJournaled: async () => disk.contents.transactions.length > 0,
  };
  const { signal } = new AbortController();
  const gaps = await awaitWrites(replica, { timers: process.timers, waitMilliseconds: 30_000, signal });
  if (gaps.length > 0) throw new Error(gaps.join('\n'));
  const files = new Map(holders.flatMap(({ blobs }) => [...blobs.contents]));
  return { disk: { ...emptyDisk, kept: disk.contents.kept }, files };
}

function erasedAt(replica: Replica): readonly Erased[] {
  using view = replica.read();
  return erasedIn(view);
}

/** Opens the store of a host without its server. */
async function withReplica<Result>(host: Host, work: (replica: Replica) => Result | Promise<Result>): Promise<Result> {
  const { replica, close } = await host.boot().openStore({ name: restorerName });
  await replica.ready;
  const result = await work(replica);
  await close();
  host.kill();
  return result;
}

/** What the log of a stopped host's site says was erased. */
export const erasuresOf = (host: Host): Promise<readonly Erased[]> => withReplica(host, erasedAt);

/** @param host is wiped, and its Redis is empty */
export async function restoreTo(host: Host, backup: Backup, erasures: readonly Erased[]): Promise<void> {
  host.disk.contents = backup.disk;
  for (const [sha256, bytes] of backup.files) {
    await using partial = await host.blobs.createPartial();
    await partial.append(bytes);
    await partial.keep(sha256);
  }
  if (erasures.length === 0) return;
  await withReplica(host, async (replica) => {
    const times = new Map(erasedAt(replica).map((erased) => [tombstoneId(erased), erased.time]));
    const lacking = erasures.filter((erased) => (times.get(tombstoneId(erased)) ?? -1) < erased.time);
    // An erasure's request comes first in the list, and must overwrite its tombstone's entry.
    await carry(replica, lacking.reverse());
  });
}

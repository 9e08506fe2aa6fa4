/** Restores a backup, after checking all of it. A restored folder begins a new history: docs/guide/backup.md. */

import { join } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { storeFile } from '../../replica/lmdb/store.ts';
import type { Replica } from '../../replica/replica.ts';
import { openParts } from '../../replica/store/open-parts.ts';
import { blobAt, blobsFolder, findBackup } from '../../server/backup/backup-list.ts';
import { forEachFile } from '../../server/backup/contents.ts';
import { checkComplete } from '../../server/backup/gaps.ts';
import { openPlace } from '../../server/backup/place.ts';
import type { Place } from '../../server/backup/place-port.ts';
import { openBlobStore } from '../../server/blob-store.ts';
import { carry } from '../../server/erasure/carried.ts';
import { SinkRecords } from '../../server/sinks/records.ts';
import { hasReadDefaults, record } from '../../server/upgrades/defaults/site-record.ts';
import type { Blobs } from '../../uploads/blobs/blobs.ts';
import { markDetached } from '../../uploads/blobs/outside.ts';
import { type CopyOptions, definitionsKeyOf, keepIfWhole } from './backup-folder.ts';
import { openEmbedded } from './embedded-copy.ts';
import { fillFolder } from './fill-folder.ts';
import { type CopySearch, findLaterChanges, type LaterChanges } from './later-changes.ts';
import type { StorageConfiguration } from './settings.ts';
import { siteHead } from './site-head.ts';
import { checkFiles, fetchStore, type ReadOptions } from './verify.ts';

export interface RestoreOptions extends ReadOptions, Pick<CopySearch, 'erasuresFrom'> {
  /** Whether what was erased after the backup comes back. */
  readonly skipsErasures?: boolean;
}

export interface Restored {
  readonly name: string;
  readonly later: LaterChanges;
  /** Whether a site in Redis became an embedded one, whose sinks are paused. */
  readonly isDetached: boolean;
  /** Whether the definitions are those of the backup. */
  readonly hasSameDefinitions: boolean;
  /** A line for each thing that the backup lacks; none unless that was allowed. */
  readonly gaps: readonly string[];
}

/**
 * Copies a backup to where a server with this configuration looks for its data.
 * @throws {ConfigurationError} there is a site already, or the backup is incomplete or damaged; nothing was changed
 */
export async function restore(
  configuration: StorageConfiguration,
  source: string,
  options: RestoreOptions,
): Promise<Restored> {
  const { dataFolder, redisUrl, namespace, snapshotBucket } = configuration;
  if (dataFolder === undefined) throw new ConfigurationError(['DATA_DIR: name the folder to restore into']);
  using place = await openPlace(source, options.environment);
  const backup = await findBackup(place, options.name);
  const hasSameDefinitions = (await definitionsKeyOf(configuration)) === backup.description.definitions;
  if (redisUrl !== undefined && (await siteHead(redisUrl, namespace, options)) !== undefined) {
    throw new ConfigurationError([
      'REDIS_URL: that Redis has a site under this NAMESPACE already: stop its replicas, name another Redis or database, as in redis://host:6379/1, and pass the former URL as --erasures-from',
      'If you empty it instead, first back the site up once more, and restore with --name. Otherwise whatever was erased or revoked after the backup may come back.',
    ]);
  }
  // The store comes last: a server finds all of the site, or none.
  return await fillFolder(dataFolder, 'DATA_DIR', [blobsFolder, storeFile], async (folder) => {
    const contents = await fetchStore(place, backup, folder, options.signal);
    if (contents.namespace !== namespace)
      throw new ConfigurationError([`NAMESPACE: the backup is of ${contents.namespace}: set this namespace`]);
    const { whole, gaps } = await checkFiles(place, contents, options.signal);
    checkComplete(gaps, options, 'Nothing was restored. --allow-incomplete restores what there is.');
    const isDetached = contents.kind === 'REPLICA' && redisUrl === undefined;
    const found = await findLaterChanges({
      ...options,
      place,
      backup,
      contents,
      dataFolder,
      snapshotBucket,
      work: folder,
    });
    const later = options.skipsErasures ? { ...found, erased: [] } : found;
    // With REDIS_URL, the server moves this embedded site into Redis, so each replica begins with the list.
    if (isDetached || later.erased.length > 0 || !later.records.isEmpty)
      await openEmbedded(folder, contents, async (replica) => {
        if (isDetached) await pauseSinks(replica, configuration);
        // The copy is opened without definitions, so it loses the indexes which prove that the site read defaults.
        if (hasReadDefaults(replica)) await record(replica, { areRead: true, isNonNull: true });
        await carry(replica, later.erased);
        await later.records.carryInto(replica);
      });
    const { blobs, close } = await openParts(async (closers) => ({
      blobs: await openBlobStore(
        { ...configuration, dataFolder: folder },
        options.timers.now(),
        options.logger,
        closers,
      ),
    }));
    try {
      if (isDetached) await checkUnused(blobs);
      if (isDetached && !blobs.isShared) await markDetached(join(folder, blobsFolder));
      await copyFiles(place, whole, blobs, options);
    } finally {
      await close();
    }
    return { name: backup.name, later, isDetached, hasSameDefinitions, gaps };
  });
}

/** The site in Redis may still be running, and delivers the same events. */
async function pauseSinks(replica: Replica, { definitionsFile }: StorageConfiguration): Promise<void> {
  const { sinks = [] } = await loadDefinitions(definitionsFile);
  const reason = 'this site is a restored copy of a site in Redis';
  for (const name of new Set([...replica.events.sinks(), ...sinks.map(({ name }) => name)]))
    await new SinkRecords(replica, name).write((records) => records.note('pause', { reason }));
}

/** @throws {ConfigurationError} the copy's collector would delete the files that the other site gets from now on */
async function checkUnused(blobs: Blobs): Promise<void> {
  for await (const _ of blobs.list())
    throw new ConfigurationError([
      'BLOB_STORE: it has files already, and an embedded copy must not share them with the site in Redis: unset it, or name an empty one',
    ]);
}

function copyFiles(
  place: Place,
  files: ReadonlyMap<string, string>,
  blobs: Blobs,
  { signal }: CopyOptions,
): Promise<void> {
  return forEachFile(files, async (sha256) => {
    const bytes = await place.open(blobAt(sha256));
    if (bytes && (await keepIfWhole(blobs, sha256, bytes, signal))) return;
    throw new ConfigurationError([`${place.locate(blobAt(sha256))} changed while it was restored: try again`]);
  });
}

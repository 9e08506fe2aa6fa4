/** Where backups are: a folder, or a prefix in a bucket. Paths in it have slashes. */
import { mkdir, open, readdir, rm, rmdir, stat } from 'node:fs/promises';
import { dirname, join, resolve } from 'node:path';
import { ConfigurationError } from '../../common/errors.ts';
import { privateFolder } from '../../common/files/private.ts';
import { renameWithRetries } from '../../common/files/rename.ts';
import { attachmentLimits } from '../../common/limits/attachments.ts';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { flush } from '../../uploads/blobs/folder.ts';
import { whereThere } from '../../uploads/blobs/partials.ts';
import type { PlaceAddress } from '../config/backups.ts';
import type { Environment } from '../config/kinds.ts';
import { openBucketPlace } from './bucket-place.ts';
import type { Place, PlacedFile } from './place-port.ts';

/** @param target the path of a folder, or `s3://bucket/prefix` @throws {ConfigurationError} */
export async function openPlace(target: string, environment: Environment = {}): Promise<Place> {
  if (!target.includes('://')) return folderPlace(resolve(target));
  try {
    return await openBucketPlace(parseBucketAddress(target, environment));
  } catch (error) {
    if (!(error instanceof RangeError)) throw error;
    throw new ConfigurationError([`${withoutSecrets(target)}: name a folder, or ${error.message}`]);
  }
}

export const openPlaceAt = async (address: PlaceAddress): Promise<Place> =>
  address.kind === 'folder' ? folderPlace(address.path) : await openBucketPlace(address.bucket);

/** Other tools take keys before the host, or in the query. */
const withoutSecrets = (url: string): string => url.replace(/:\/\/.*@/, '://').replace(/\?.*/, '');

function folderPlace(folder: string): Place {
  const locate = (path: string) => join(folder, path);
  async function* list(path: string): AsyncGenerator<PlacedFile> {
    for (const name of (await whereThere(() => readdir(locate(path)))) ?? []) {
      const found = await whereThere(() => stat(locate(`${path}/${name}`)));
      if (found?.isDirectory()) yield* list(`${path}/${name}`);
      else if (found) yield { path: `${path}/${name}`, writtenAt: found.mtimeMs };
    }
  }
  return {
    folder,
    locate,
    list,
    names: async () => (await whereThere(() => readdir(folder))) ?? [],
    open: async (path) =>
      (await whereThere(() => open(locate(path))))?.createReadStream({
        highWaterMark: attachmentLimits.downloadPieceBytes,
      }),
    async take(file, path) {
      const target = locate(path);
      const created = await mkdir(dirname(target), { ...privateFolder, recursive: true });
      await flush(file);
      await renameWithRetries(file, target);
      await flush(dirname(target));
      if (created !== undefined) await flush(dirname(created));
    },
    async remove(path) {
      await rm(locate(path), { force: true });
      for (let parent = dirname(path); parent !== '.'; parent = dirname(parent))
        await rmdir(locate(parent)).catch(() => {});
    },
    [Symbol.dispose]() {},
  };
}

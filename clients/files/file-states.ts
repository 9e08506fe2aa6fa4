/** What a file's entry says about its bytes, and about why the device keeps them. */
import { deviceFileLimits } from '../../common/limits/devices.ts';
import { chunkCount, type FileEntry, type OwnFile } from './file-entries.ts';

const { uploadKeptMilliseconds } = deviceFileLimits;

export const isWhole = (entry: FileEntry | undefined): entry is FileEntry =>
  entry !== undefined && entry.chunks >= chunkCount(entry.size);

/** Whether the device may have the only copy of a file. The server deletes an upload that no document uses in time. */
export function isOnlyHere(entry: FileEntry | undefined): entry is FileEntry & { readonly own: OwnFile } {
  if (!isWhole(entry) || entry.own === undefined || entry.own.isAttached) return false;
  const { uploaded } = entry.own;
  return uploaded === undefined || Math.abs(Date.now() - uploaded.at) > uploadKeptMilliseconds;
}

/** Whether the user has added the file, so that it needs no row to stay. */
export const isAdded = (entry: FileEntry | undefined): boolean => entry?.own !== undefined && !entry.own.isBorrowed;

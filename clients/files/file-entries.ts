/** How a storage holds a file: an entry, and the bytes in chunks. */
import { deviceFileLimits } from '../../common/limits/devices.ts';
import type { DocumentName } from '../../replica/crdt/delta.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import type { GraphQLAnswerError } from '../connection/request-error.ts';
import type { DeviceStorage, Entries } from '../storage/storage.ts';

const { chunkBytes } = deviceFileLimits;

/** What only a file has that was added on this device, until a confirmed row names it. */
export interface OwnFile {
  readonly fields: RecordFields;
  /** The name of its unfinished upload at the server, and the bytes that the server had last. */
  readonly upload?: { readonly name: string; readonly sent: number } | undefined;
  readonly uploaded?: { readonly at: number; readonly token: string | undefined } | undefined;
  /** The server has accepted a mutation that names the file, so the upload does not expire. */
  readonly isAttached?: boolean | undefined;
  /**
   * The time of the file's last erasure, as the server reported it before the first upload. A later erasure concerns
   * this copy.
   */
  readonly lastErasure?: number | undefined;
  /**
   * Set if the last write with this file was refused. The file is deleted if the server has erased one of these
   * documents.
   */
  readonly discardedFor?: readonly DocumentName[] | undefined;
  /** When the device last asked about the file. */
  readonly checkedAt?: number | undefined;
  /** The file came from the server, which now lacks it or the user's right to it. Only its mutations keep it. */
  readonly isBorrowed?: boolean | undefined;
  /** The file came in the variables of a mutation. The app has no id for it, so it goes if its mutations fail. */
  readonly isVariable?: boolean | undefined;
  /** Why the server refuses the upload. */
  readonly errors?: readonly GraphQLAnswerError[] | undefined;
}

export interface FileEntry {
  /** Of the attachment. The key of a thumbnail also has its width. */
  readonly id: string;
  readonly type: string;
  readonly size: number;
  /** How many chunks are stored, from the first on. */
  readonly chunks: number;
  /** The length of the incomplete next chunk, which an interrupted download has stored under that chunk's key. */
  readonly restBytes?: number | undefined;
  readonly usedAt: number;
  readonly own?: OwnFile | undefined;
}

export const chunkCount = (size: number): number => Math.ceil(size / chunkBytes);

export const storedBytes = (entry: FileEntry | undefined): number =>
  entry === undefined ? 0 : Math.min(entry.size, entry.chunks * chunkBytes + (entry.restBytes ?? 0));

/** How many keys of chunks the entry uses. */
export const placesOf = (entry: FileEntry | undefined): number => chunkCount(storedBytes(entry));

/** The channel on which the tabs of a store name the entries that they change. */
export const filesChannelOf = (device: string): string => `tideline files ${device}`;

export const entryPrefix = 'file entry ';
export const chunkKey = (key: string, place: number): string => `file chunk ${key} ${place} `;

/** Only `FileStore` writes these entries. */
export const entryIn = (found: Entries, key: string): FileEntry | undefined =>
  found.get(entryPrefix + key) as FileEntry | undefined;

/** Replaces a file's entry, and deletes the chunks that the new entry does not use. */
export function entryChange(
  key: string,
  before: FileEntry | undefined,
  after: FileEntry | undefined,
): Map<string, unknown> {
  const entries = new Map<string, unknown>([[entryPrefix + key, after]]);
  for (let place = placesOf(after); place < placesOf(before); place += 1) entries.set(chunkKey(key, place), undefined);
  return entries;
}

/** To list the chunks would read them all into memory. @throws {StorageError} */
export async function deleteFiles(storage: DeviceStorage): Promise<void> {
  for (const name of (await storage.read(entryPrefix)).keys()) {
    const key = name.slice(entryPrefix.length);
    await storage.update([name], (found) => entryChange(key, entryIn(found, key), undefined));
  }
}

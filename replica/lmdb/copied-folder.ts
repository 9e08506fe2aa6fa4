/** Apart from folder.ts, because the public types must not reach those of lmdb, which fail a strict check. */
import type { Head } from '../crdt/version.ts';

/** What a backup needs of a data folder. */
export interface CopiedFolder {
  /** The folder has its site's log up to here. Undefined before a new replica's first checkpoint. */
  head(): Promise<Head | undefined>;
  /** Copies its store as of one commit. @param target an existing folder without a store */
  copyTo(target: string): Promise<void>;
}

/** Writes the store of another replica to a new file. Resolves only if the file has the checksum of its source. */
export type FetchStore = (file: string, signal: AbortSignal) => Promise<void>;

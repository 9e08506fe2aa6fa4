/** Documents as `sync` sends them, and their changes. The server and the device share this file. */
import type { Patch } from '../../common/json-patch.ts';
import type { Json } from '../../replica/values/json.ts';
import type { RecordFields } from '../../uploads/records/attachments.ts';
import type { ConflictShape } from '../document.ts';

export interface SyncRow {
  /** As `Document.value`, with `_id`. */
  readonly value: Readonly<Record<string, Json>>;
  /** Left out if there are none. */
  readonly conflicts?: readonly ConflictShape[];
  /** By id, the records of the files in its attachment fields, as far as the replica has them. */
  readonly attachments?: Readonly<Record<string, RecordFields>>;
}

/** Without `attachments`, those of the row stay. */
export interface RowPatch extends Omit<SyncRow, 'value'> {
  readonly _id: string;
  /** Of `value`. */
  readonly patch: Patch;
}

/** What an event does to one scope. Empty members are left out. */
export interface ScopeChange {
  /** The scope's key. */
  readonly scope: string;
  /** The scope begins anew: the device drops its rows first. */
  readonly initial?: true;
  readonly rows?: readonly SyncRow[];
  readonly patches?: readonly RowPatch[];
  readonly removed?: readonly string[];
  /** Of a window: the cursor of the first match beyond it, or null if it has all. Left out while it stays the same. */
  readonly edge?: string | null;
  /** The edges of the windows of `$each`, by the index of their value. */
  readonly edges?: Readonly<Record<number, string | null>>;
  /** This member and the following come only with a `mode`. The scope resumes from this token; null if none serves. */
  readonly after?: string | null;
  /** About how many rows are to come, with those of this change. */
  readonly due?: number;
  /**
   * The scope cannot resume, and needs a summary (V36). This is about how many digests differ, or 0 if that is unknown.
   */
  readonly differs?: number;
  /** The digests of the summary's rows that the device drops first, as base64url. */
  readonly dropped?: string;
  /** The same for all of the summary's rows that this Bloom filter lacks. */
  readonly kept?: string;
  /** Confirms that the open sync sends this scope's changes from here on. */
  readonly joined?: true;
  /** The site has lost the version of `after`. This token identifies that version for `viewer.lossVerdicts`. */
  readonly lostToken?: string;
  /** The ids of rows whose counters were incremented after that loss. */
  readonly recounted?: readonly string[];
  /** Comes with an empty `scope`: the tokens of `answered` whose writes only a linked site has so far. */
  readonly awaited?: readonly string[];
}

/**
 * `LOAD` ends with its first whole version. `LIVE` goes on, but leaves whatever is large to a `LOAD`.
 * `LOAD_LIVE` is the first up to that version, and then the second.
 * All send small events, from each of which the device can resume.
 */
export type SyncMode = 'LOAD' | 'LIVE' | 'LOAD_LIVE';

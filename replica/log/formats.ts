/**
 * The format of a site: one number for all formats that its replicas share, in the log, in snapshots and as messages.
 * A replica writes `baseFormat` or a later one. It reads the earlier ones, because logs and snapshots keep their bytes.
 *
 * site format   batch in an entry   what it adds
 * 1             2
 * 2             3                   idempotency keys, snapshots by ranges of keys, checksums in chunks of attachments
 * 3             4                   conditions, subjects and earlier writes in deltas, and their traces in snapshots
 * 4             4                   versions, undos and erasures
 * 5             4                   backfills in deltas
 * 6             4                   conditions on counters
 * 7             4                   conditions on queries
 */

import { UnknownFormatError } from '../../common/errors.ts';

/** The first and the last format, both included. */
export type FormatRange = readonly [from: number, to: number];

/** The format of a site that states none, and the only one read by a replica that does not state what it reads. */
export const firstFormat = 1;

/** The lowest format that this version writes. It is the newest one that the previous release reads. */
export const baseFormat = 6;

/** The first format in which a transaction can have conditions on queries (C60). */
export const checksFormat = 7;

/** The formats that this version reads. A site rises to the last one once all its replicas read it. */
export const readableFormats: FormatRange = [firstFormat, 7];

/** @throws {UnknownFormatError} this version does not read the site's format */
export function checkFormat(format: number, [from, to]: FormatRange): void {
  if (format < from || format > to) throw new UnknownFormatError('the site', format);
}

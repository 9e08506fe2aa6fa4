/**
 * The summary of its rows that a device sends if it has no usable token (V36). The server and the device share this
 * file.
 */
import { type Digest, digestOf } from '../../common/comparison/digest.ts';
import type { SyncRow } from './rows.ts';

export interface Summary {
  /** A sketch finds a small difference exactly. A Bloom filter makes a large difference small. */
  readonly kind: 'sketch' | 'filter';
  /** Of the digests: 16 hex digits. */
  readonly key: string;
  readonly rows: number;
  /** As base64url. */
  readonly bytes: string;
}

/** A row is what its user sees, so its digest tells nothing of hidden fields. */
export function rowDigester(key: string): (row: SyncRow) => Digest {
  const number = BigInt(`0x${key}`);
  return ({ value, conflicts = [], attachments = {} }) => digestOf([value, conflicts, attachments], number);
}

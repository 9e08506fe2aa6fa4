/** Reads the rows of `sync`. */
import type { SyncRow } from '../../resolvers/sync/rows.ts';

export const idOf = ({ value }: SyncRow): string => String(value._id);

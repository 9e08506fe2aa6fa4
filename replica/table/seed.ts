/**
 * The port by which a starting replica gets a copy of another's table. A failed start from a copy changes nothing, and
 * the replica then loads the snapshot.
 */
import type { Head } from '../crdt/version.ts';
import type { LoadedTable } from './table.ts';

/**
 * Begins a table (`Tables.begin`) with the records of a copy. It is not whole yet. Whatever this throws, the whole
 * table and the journal are as they were.
 * @param check gets the head of the copy before a record is taken, and throws to refuse it
 */
export type Seed = (check: (head: Head) => Promise<void>, signal: AbortSignal) => Promise<LoadedTable>;

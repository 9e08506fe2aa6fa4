/** The table of a `sqliteStorage` had no column `padding` in its first format. */
import type { Prepare } from '../storage/sqlite-handle.ts';

/**
 * Call it within a transaction.
 * @param createTable makes the present table
 * @param padding the SQL of that column's value
 */
export function migrateTable(prepare: Prepare, createTable: string, padding: string): void {
  if (prepare('PRAGMA table_info(tideline_entries)').all().length > 2) return;
  for (const sql of [
    'CREATE TABLE tideline_former AS SELECT * FROM tideline_entries',
    'DROP TABLE tideline_entries',
    createTable,
    `INSERT INTO tideline_entries SELECT key, ${padding}, value FROM tideline_former`,
    'DROP TABLE tideline_former',
  ])
    prepare(sql).run();
}

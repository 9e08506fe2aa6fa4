/** In the first format of a `fileStorage`, one file of LMDB had the records themselves. */
import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import type { RootDatabase } from 'lmdb';

type Table = RootDatabase<Buffer, Buffer>;

interface PresentFolder {
  readonly path: string;
  readonly table: Table;
  openTable(path: string): Table;
  /** False if a process has moved the records, and was killed before it deleted their file. */
  isEmpty(): boolean;
  write(records: ReturnType<Table['getRange']>): void;
}

export function migrateFolder({ path, table, openTable, isEmpty, write }: PresentFolder): void {
  const file = join(path, 'device.mdb');
  if (!existsSync(file)) return;
  table.transactionSync(() => {
    if (!isEmpty()) return;
    const former = openTable(file);
    try {
      write(former.getRange());
    } finally {
      void former.close();
    }
  });
  for (const name of [`${file}-lock`, file]) rmSync(name, { force: true });
}

/**
 * Q83. Ascending keys fill the pages of a table, wherever they go. LMDB leaves a page full only if the key that splits
 * it is its last one. So the few records that follow a gap in the same page would leave each page half empty, while
 * they move on from one to the next. A transaction takes them out before it fills the gap, and puts them back after.
 */
import type { Table, Write } from './store.ts';

/** So many keys in one gap are worth it: some dozen pages. */
const runKeys = 256;
/** A split leaves at most half of a page behind the new key. */
const liftedBytes = 2_048;
/** What LMDB needs for a record besides its key and value. */
const nodeBytes = 10;

/** The same writes, within others that change nothing. @param writes all writes of a transaction to the table */
export function fillingPages(table: Table, writes: readonly Write[]): readonly Write[] {
  const lifted = new Map<string, Write>();
  for (let at = 0; at < writes.length; at += runKeys) {
    const [first, last] = [writes[at]?.[1], writes[at + runKeys - 1]?.[1]];
    if (first === undefined || last === undefined || first.compare(last) >= 0) continue;
    for (const record of recordsBehind(table, first, last)) lifted.set(record[1].toString('latin1'), record);
  }
  const records = [...lifted.values()];
  // A record that the transaction writes must not get its former value back.
  const [least] = records.map(([, key]) => key).sort(Buffer.compare);
  if (least === undefined) return writes;
  for (const [, key] of writes) if (key.compare(least) >= 0) lifted.delete(key.toString('latin1'));
  return [...records.map(([, key]): Write => [table, key, undefined]), ...writes, ...lifted.values()];
}

/** The first records after two keys; none unless the table has no record from the one to the other. */
function recordsBehind(table: Table, first: Buffer, last: Buffer): readonly Write[] {
  const records: Write[] = [];
  let bytes = 0;
  for (const key of table.getKeys({ start: first })) {
    if (key.compare(last) <= 0) break;
    const value = table.getBinaryFast(key);
    bytes += nodeBytes + key.length + (value?.length ?? 0);
    if (value === undefined || bytes > liftedBytes) break;
    records.push([table, key, table.getBinary(key)]);
  }
  return records;
}

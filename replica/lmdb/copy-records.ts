/** Copies an LMDB table into an empty one of another store, in many commits. */

import { invariant } from '../../common/invariant.ts';
import { seedLimits } from '../../common/limits/snapshots.ts';
import { viewFrom } from './sealed-records.ts';
import type { Store, TableInPlace, Write } from './store.ts';
import type { Table } from './table.ts';

/** A range of a table in place needs a start. Every key is longer than one byte. */
const beforeAllKeys = Buffer.of(0);

/** LMDB's own copies of keys and values take far longer than those from Node's pool of buffers. */
export const tableToCopy = (store: Store, name: string): TableInPlace =>
  store.tableInPlace(name, function copiedKey(bytes, start, end) {
    const key = Buffer.allocUnsafe(end - start);
    for (let at = start; at < end; at += 1) key[at - start] = bytes[at] ?? 0;
    return key;
  });

/** @param from see `tableToCopy` @param check throws to refuse a record @throws {StoreUnavailableError} */
export async function copyRecords(
  from: TableInPlace,
  store: Store,
  to: Table,
  signal: AbortSignal,
  check?: (key: Buffer, value: Uint8Array) => void,
): Promise<void> {
  const read = async (after: Buffer | undefined) => recordsAfter(from, after, to, seedLimits.commitBytes, check);
  for (let writes = await read(undefined); writes.length > 0;) {
    signal.throwIfAborted();
    // Another thread writes these records while this one reads the next.
    [, writes] = await store.inTurn(() => Promise.all([store.commit(writes), read(writes.at(-1)?.[1])]));
  }
}

/** The next records of a table, as writes to another table. */
export function recordsAfter(
  from: TableInPlace,
  after: Buffer | undefined,
  to: Table,
  mostBytes: number,
  check?: (key: Buffer, value: Uint8Array) => void,
): readonly Write[] {
  const writes: Write[] = [];
  let bytes = 0;
  for (const { key, value } of from.getRange({ start: after ?? beforeAllKeys, exclusiveStart: true })) {
    invariant(typeof key !== 'string', 'the key is read as bytes');
    check?.(key, value);
    writes.push([to, key, Buffer.from(viewFrom(value, 0))]);
    bytes += key.length + value.length;
    if (bytes >= mostBytes) break;
  }
  return writes;
}

/** Copies an LMDB table into an empty one of another store, in many commits. */
import { limits } from '../../common/limits.ts';
import type { Store, Table, Write } from './store.ts';

/** @param check throws to refuse a record @throws {StoreUnavailableError} */
export async function copyRecords(
  from: Table,
  store: Store,
  to: Table,
  signal: AbortSignal,
  check?: (key: Buffer, value: Buffer) => void,
): Promise<void> {
  const read = async (after: Buffer | undefined) => {
    const writes: Write[] = [];
    let bytes = 0;
    for (const { key, value } of from.getRange(after && { start: after, exclusiveStart: true })) {
      check?.(key, value);
      writes.push([to, key, value]);
      bytes += key.length + value.length;
      if (bytes >= limits.seed.commitBytes) break;
    }
    return writes;
  };
  for (let writes = await read(undefined); writes.length > 0; ) {
    signal.throwIfAborted();
    // Another thread writes these records while this one reads the next.
    [, writes] = await store.inTurn(() => Promise.all([store.commit(writes), read(writes.at(-1)?.[1])]));
  }
}

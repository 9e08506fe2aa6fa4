/**
 * Drops the indexes that have records of formats 1 and 2, which Preview 2 wrote, so that the replica builds them again.
 * A header of format 3 does not rule such pages out, because releases up to 0.4.0 converted a page only when it
 * changed. So each store is scanned once.
 */
import { StoreUnavailableError } from '../../../common/errors.ts';
import { recordsOfIndex } from '../../state/indexes/stored-index.ts';
import { numberKey, numberOfKey } from '../keys.ts';
import { placesIn } from '../place.ts';
import { uncheckedFirstByte } from '../sealed-records.ts';
import type { Store, Write } from '../store.ts';
import type { Table } from '../table.ts';

const scannedKey = Buffer.from('index-pages-scanned');
const oldFormats: ReadonlySet<number | undefined> = new Set([1, 2]);

export async function dropOldIndexes(store: Store, meta: Table): Promise<void> {
  const tables = placesIn(store).map(({ indexes }) => indexes);
  if (meta.doesExist(scannedKey) || tables.every((indexes) => [...indexes.getKeys({ limit: 1 })].length === 0)) return;
  // Without its header, an index is unknown, and the replica deletes its pages in the background.
  const deletions = tables.flatMap((indexes) =>
    Array.from(headersOfOldIndexes(indexes), (header): Write => [indexes, numberKey(header), undefined]),
  );
  try {
    await store.commit([...deletions, [meta, scannedKey, Buffer.of(1)]]);
  } catch (error) {
    // A full disk must not stop the start, if there is nothing to drop. The next start scans again.
    if (deletions.length > 0 || !(error instanceof StoreUnavailableError)) throw error;
  }
}

/** @returns their record numbers */
function headersOfOldIndexes(indexes: Table): ReadonlySet<number> {
  const headers = new Set<number>();
  for (const { key, value } of indexes.getRange({ start: numberKey(recordsOfIndex) })) {
    const number = numberOfKey(key);
    if (oldFormats.has(uncheckedFirstByte(value))) headers.add(number - (number % recordsOfIndex));
  }
  return headers;
}

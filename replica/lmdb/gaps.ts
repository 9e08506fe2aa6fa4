/**
 * Makes ascending keys fill LMDB's pages, wherever in the table they are inserted.
 *
 * LMDB leaves a page full only if the key that splits it is its last one. If a few existing records follow the
 * insertion point, they move along from page to page, and leave each half empty. So a transaction first ends the page
 * at that gap, with two temporary records.
 */
import type { Write } from './store.ts';
import type { Table } from './table.ts';

/** So many keys in one gap are worth it: some dozen pages. */
const runKeys = 256;
/** These go first. Otherwise the page before the gap may be so empty that LMDB joins it with the next one again. */
const leadingKeys = 64;
/** The key and value of a record of which two fill a page of 4 KiB. LMDB keeps a larger value in a page of its own. */
const fenceBytes = 2_020;

/** Writes that go between the same two records. */
interface Run {
  readonly from: number;
  last: Buffer;
}

/** The same writes, among others that change nothing. @param writes of documents, whose keys are text */
export function fillingPages(table: Table, writes: readonly Write[]): readonly Write[] {
  const all = [...writes];
  for (const { from, last } of runsIn(table, writes).reverse()) {
    // No text has this byte.
    const [first, second] = [Buffer.concat([last, Buffer.of(0xff)]), Buffer.concat([last, Buffer.of(0xff, 0xff)])];
    const value = Buffer.alloc(fenceBytes - second.length);
    // No page has room for both and a record before them, so a page begins with one of them.
    all.splice(from + leadingKeys, 0, [table, first, value], [table, second, value], [table, first, undefined]);
    all.push([table, second, undefined]);
  }
  return all;
}

/** Those that are long, in their order. It looks only at some keys: a wrong guess costs only room. */
function runsIn(table: Table, writes: readonly Write[]): Run[] {
  const runsByNext = new Map<string, Run>();
  for (let from = 0; from < writes.length && writes.length >= runKeys; from += runKeys) {
    const isLong = from + runKeys <= writes.length;
    const [first, last] = [writes[from]?.[1], writes.at(isLong ? from + runKeys - 1 : -1)?.[1]];
    if (first === undefined || last === undefined || first.compare(last) > 0) continue;
    const [next] = table.getKeys({ start: first, limit: 1 });
    if (next === undefined || next.compare(last) <= 0) continue;
    const name = next.toString('latin1');
    const run = runsByNext.get(name);
    if (run !== undefined) run.last = last;
    else if (isLong) runsByNext.set(name, { from, last });
  }
  return [...runsByNext.values()];
}

/** Searches, cuts and joins single pages of an index, and the buffers of changes in its branches. */
import { invariant } from '../../../common/invariant.ts';
import type { EntryChange, IndexPage, PagesBelow } from '../../codec/index-codec.ts';
import { Tally } from '../../crdt/memory.ts';
import { memoryOf } from '../../values/memory-costs.ts';
import { CollatedText } from '../../values/value.ts';
import type { Key } from '../filters/key-set.ts';
import { compareEntries, compareToEntry, type IndexEntry } from './sorted-index.ts';

/** The root of an index without entries. @param isById whether the ids are the keys */
export const emptyPage = (isById: boolean): IndexPage => ({ ids: [], keys: isById ? undefined : [], below: undefined });

export const keyIn = ({ ids, keys }: IndexPage, at: number): Key => (keys === undefined ? ids[at] : keys[at]);

export function entryIn(page: IndexPage, at: number): IndexEntry {
  const id = page.ids[at];
  invariant(id !== undefined, 'a page has the entry that is asked for');
  return { key: keyIn(page, at), id };
}

export function belowOf({ below }: IndexPage): PagesBelow {
  invariant(below !== undefined, 'a branch stays one while something changes below it');
  return below;
}

export function pageAt({ pages }: PagesBelow, child: number): number {
  const page = pages[child];
  invariant(page !== undefined, 'a branch has a page below it');
  return page;
}

/** The number of entries in a page and below it, after the changes in their buffers. */
export const countOf = ({ ids, below }: IndexPage): number =>
  below === undefined ? ids.length : below.counts.reduce((sum, count) => sum + count, 0);

/** The place of the first entry after `entry`, from `from` on. It has its own loop, as each write looks for several. */
export function placeAfter(page: IndexPage, entry: IndexEntry, from: number): number {
  const { ids } = page;
  let low = from;
  let high = ids.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if (compareToEntry(keyIn(page, middle), ids[middle] ?? '', entry) <= 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** The end of the sorted changes, from `from` on, that belong below one child of a branch. */
export function endOfChild(branch: IndexPage, child: number, changes: readonly EntryChange[], from: number): number {
  const id = branch.ids[child + 1];
  return id === undefined ? changes.length : placeAmong(changes, keyIn(branch, child + 1), id, from);
}

/** The place, from `from` on, of the first of some sorted changes that does not come before an entry. */
function placeAmong(changes: readonly EntryChange[], key: Key, id: string, from: number): number {
  let low = from;
  let high = changes.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    const change = changes[middle];
    if (change !== undefined && compareToEntry(key, id, change) > 0) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** How many entries the changes in [from, to) add, less those that they delete. */
export function growthOf(changes: readonly EntryChange[], from: number, to: number): number {
  let growth = 0;
  for (let at = from; at < to; at += 1) growth += changes[at]?.isAdded ? 1 : -1;
  return growth;
}

/**
 * Merges sorted changes. An addition and a deletion of one entry cancel each other. Two equal changes both stay, so
 * that their leaf refuses them.
 */
export function mergeChanges(older: readonly EntryChange[], newer: readonly EntryChange[]): readonly EntryChange[] {
  if (older.length === 0) return newer;
  if (newer.length === 0) return older;
  const merged = Array<EntryChange>(older.length + newer.length);
  let length = 0;
  let taken = 0;
  for (const change of newer) {
    let next = older[taken];
    const end = next && compareEntries(next, change) < 0 ? placeAmong(older, change.key, change.id, taken + 1) : taken;
    for (; next !== undefined && taken < end; next = older[++taken]) merged[length++] = next;
    if (next !== undefined && next.isAdded !== change.isAdded && compareEntries(next, change) === 0) taken += 1;
    else merged[length++] = change;
  }
  for (let next = older[taken]; next !== undefined; next = older[++taken]) merged[length++] = next;
  return length === merged.length ? merged : merged.slice(0, length);
}

/** A leaf after sorted changes; undefined if it lacks an entry that they delete, or has one that they add. */
export function changedLeaf(leaf: IndexPage, changes: readonly EntryChange[]): IndexPage | undefined {
  const most = leaf.ids.length + changes.length;
  const changed = { ids: Array<string>(most), keys: leaf.keys && Array<Key>(most), below: undefined };
  const { ids, keys } = changed;
  let length = 0;
  let taken = 0;
  const takeUpTo = (end: number): void => {
    for (; taken < end; taken += 1, length += 1) {
      ids[length] = leaf.ids[taken] ?? '';
      if (keys) keys[length] = keyIn(leaf, taken);
    }
  };
  for (const change of changes) {
    // In a batch, the neighbour of a change is mostly another change.
    const next = leaf.ids[taken];
    if (next !== undefined && compareToEntry(keyIn(leaf, taken), next, change) <= 0)
      takeUpTo(placeAfter(leaf, change, taken + 1));
    const last = length - 1;
    const isThere = last >= 0 && ids[last] === change.id && compareEntries(entryIn(changed, last), change) === 0;
    if (isThere === change.isAdded) return undefined;
    if (change.isAdded) {
      ids[length] = change.id;
      if (keys) keys[length] = change.key;
    }
    length += change.isAdded ? 1 : -1;
  }
  takeUpTo(leaf.ids.length);
  ids.length = length;
  if (keys) keys.length = length;
  return changed;
}

/** A copy of the places [from, to) of a page; of all by default. */
export function sliceOf({ ids, keys, below }: IndexPage, from?: number, to?: number): IndexPage {
  return {
    ids: ids.slice(from, to),
    keys: keys?.slice(from, to),
    below: below && {
      pages: below.pages.slice(from, to),
      counts: below.counts.slice(from, to),
      buffers: below.buffers.slice(from, to),
    },
  };
}

/** @param boundary the entry of the second page in the branch above both */
export function joinPages(first: IndexPage, second: IndexPage, boundary: IndexEntry): IndexPage {
  const ids = [...first.ids, ...second.ids];
  const keys = first.keys && [...first.keys, ...(second.keys ?? [])];
  if (first.below === undefined) return { ids, keys, below: undefined };
  // The first page below the second one may begin before its own entry, but not before the boundary.
  ids[first.ids.length] = boundary.id;
  if (keys) keys[first.ids.length] = boundary.key;
  const { pages, counts, buffers } = belowOf(second);
  const below = {
    pages: [...first.below.pages, ...pages],
    counts: [...first.below.counts, ...counts],
    buffers: [...first.below.buffers, ...buffers],
  };
  return { ids, keys, below };
}

export function insertChild(branch: IndexPage, child: number, page: number, content: IndexPage): void {
  const { pages, counts, buffers } = belowOf(branch);
  const { id, key } = entryIn(content, 0);
  branch.ids.splice(child, 0, id);
  branch.keys?.splice(child, 0, key);
  pages.splice(child, 0, page);
  counts.splice(child, 0, countOf(content));
  buffers.splice(child, 0, []);
}

export function removeChild(branch: IndexPage, child: number): void {
  const { pages, counts, buffers } = belowOf(branch);
  for (const parallel of [branch.ids, branch.keys, pages, counts, buffers]) parallel?.splice(child, 1);
}

/** An entry's places in the lists of a page, and a change with its place in a buffer, measured in Node 20. */
const entryBytes = 16;
const changeBytes = 56;

/** Estimates the memory of a page's entries and buffers. One id stands for all: reading each misses the CPU cache. */
export function bytesOfPage({ ids, keys = [], below }: IndexPage): number {
  const idBytes = bytesOfKey(ids.at(-1));
  let bytes = (entryBytes + idBytes) * ids.length;
  for (let at = 0; at < keys.length; at += 1) bytes += bytesBeside(keys[at], at === 0 ? undefined : keys[at - 1]);
  // Keys in buffers are small.
  for (const buffer of below?.buffers ?? [])
    bytes += memoryOf.array + (changeBytes + idBytes + bytesOfKey(buffer[0]?.key)) * buffer.length;
  return bytes;
}

/** A key that is decoded shares with the one before what they have in common. */
function bytesBeside(key: Key, before: Key): number {
  if (!Array.isArray(key) || !Array.isArray(before)) return key === before ? 0 : bytesOfKey(key);
  let bytes = memoryOf.array + memoryOf.scalar * key.length;
  for (let place = 0; place < key.length; place += 1) if (key[place] !== before[place]) bytes += bytesOfKey(key[place]);
  return bytes;
}

/** About the memory that keys take besides their places in a list. */
export function bytesOfKeys(keys: readonly Key[]): number {
  let bytes = 0;
  for (const key of keys) bytes += bytesOfKey(key);
  return bytes;
}

/** The usual keys, texts, numbers and tuples of them, take no longer than a look at their types. */
export function bytesOfKey(key: Key): number {
  if (typeof key === 'string') return memoryOf.text + key.length;
  if (typeof key !== 'object' || key === null) return 0;
  if (Array.isArray(key)) return memoryOf.array + memoryOf.scalar * key.length + bytesOfKeys(key);
  if (key instanceof CollatedText) return memoryOf.array + bytesOfKey(key.text);
  const tally = new Tally();
  tally.addValue(key);
  return tally.memoryBytes;
}

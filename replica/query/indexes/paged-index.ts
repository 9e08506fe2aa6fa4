/**
 * Sorted index in pages: a counted B-epsilon tree whose nodes are read when they are needed, so its memory does not
 * depend on its length. Finding costs the depth.
 *
 * Changes are pending in memory until the index is read or settled. They then enter the tree as sorted batches, which
 * pass each page once. A batch beyond the last entry becomes leaves, and the branches grow above them.
 *
 * A change waits in a buffer of the root. A branch with too many changes hands its fullest buffer to the page below, so
 * a page is read and written once for dozens of changes, wherever in the index they are.
 *
 * Invariants: each page below a branch begins at the branch's entry for it, or after that; only the first one may begin
 * before. A branch counts the entries below it as they are after the changes in its buffers. Only the root may be
 * empty, and it keeps its number. Sources: Brodal and Fagerberg, Lower bounds for external memory dictionaries (SODA
 * 2003); for the counts, as replica/query/structures/counted-list.ts.
 */

import type { EntryChange, IndexPage, PagesBelow } from '../../codec/index-codec.ts';
import { atOnce, type Steps } from '../../environment/turns.ts';
import { partitionPoint } from '../../values/binary-search.ts';
import type { Key } from '../filters/key-set.ts';
import {
  belowOf,
  bytesOfKey,
  bytesOfKeys,
  changedLeaf,
  countOf,
  emptyPage,
  endOfChild,
  entryIn,
  growthOf,
  insertChild,
  joinPages,
  keyIn,
  mergeChanges,
  pageAt,
  placeAfter,
  removeChild,
  sliceOf,
} from './index-pages.ts';
import { PendingChanges } from './pending-changes.ts';
import { after, childOn, type Descent, renewSeparators } from './separators.ts';
import type { IndexEntry, SortedIndex } from './sorted-index.ts';

/** The most entries of a leaf, and the most changes in a branch: with short ids, either fits into a disk page. */
const usualWidth = 160;
/** The fewer children a branch has, the more changes it hands to each at once. Ten million entries take six levels. */
const mostChildren = 16;
/** The most memory of a page's keys, if it has more than a few: a document may have megabytes in an indexed field. */
const mostKeyBytes = 64 * 1024;
/** A page of larger keys would be too large. */
const largeKeyBytes = mostKeyBytes / usualWidth;

/** The pages of one index. What is returned may be read until the next change. */
export interface Pages {
  /** @throws {MalformedBytesError} @throws {UnknownFormatError} */
  get(page: number): IndexPage;
  /** Returns a page that may be written to. @throws {MalformedBytesError} @throws {UnknownFormatError} */
  own(page: number): IndexPage;
  /** @param content undefined: the page is not needed any more */
  set(page: number, content: IndexPage | undefined): void;
  /** @returns its number */
  add(content: IndexPage): number;
  /** Takes note that the pages contradict each other. @returns the error to throw */
  malformed(problem: string): Error;
  /** Takes note that the pages have missed changes, so that nobody may load them again. */
  lose(): void;
  /** Gives the index the changes that were kept from it, as somebody is about to read it. */
  catchUp(): void;
}

/** The page at which every index begins. */
export const rootPage = 1;

/** A leaf as it is after the changes that wait above it. */
interface FoundLeaf {
  readonly leaf: IndexPage;
  /** The place of its first entry in the index. */
  readonly from: number;
}

/** All methods may throw a MalformedBytesError or an UnknownFormatError, after which the index must be built again. */
export class PagedIndex implements SortedIndex {
  readonly #pages: Pages;
  readonly #width: number;
  /** Readers mostly ask for neighbours. It holds until the root changes, as it does when a draft changes the index. */
  readonly #lastFound = new WeakMap<IndexPage, FoundLeaf>();
  #pending: PendingChanges | undefined;
  /** Gives older pending changes to the pages. A reader does its remaining steps at once. */
  #settling: Steps<void> | undefined;

  /** @param width the most entries of a leaf */
  constructor(pages: Pages, width = usualWidth) {
    this.#pages = pages;
    this.#width = width;
  }

  get length(): number {
    return countOf(this.#root());
  }

  idAt(place: number): string | undefined {
    const { leaf, from } = this.#leafAt(place);
    return leaf.ids[place - from];
  }

  keyAt(place: number): Key {
    const { leaf, from } = this.#leafAt(place);
    return keyIn(leaf, place - from);
  }

  *ids(from: number, to: number): Generator<string> {
    for (let place = from; place < to;) {
      const found = this.#leafAt(place);
      const some = found.leaf.ids.slice(place - found.from, to - found.from);
      if (some.length === 0) return;
      yield* some;
      place += some.length;
    }
  }

  countWhile(test: (key: Key, id: string) => boolean): number {
    let page = this.#root();
    let passed = 0;
    while (page.below !== undefined) {
      const child = partition(page, 1, test) - 1;
      for (let before = 0; before < child; before += 1) passed += page.below.counts[before] ?? 0;
      const buffer = page.below.buffers[child] ?? [];
      const end = partitionPoint(0, buffer.length, (at) => test(buffer[at]?.key, buffer[at]?.id ?? ''));
      passed += growthOf(buffer, 0, end);
      page = this.#pages.get(pageAt(page.below, child));
    }
    return passed + partition(page, 0, test);
  }

  /** @param entry must not be in the index yet */
  add({ key, id }: IndexEntry): void {
    this.pend({ key, id, isAdded: true });
  }

  /** @param entry must be in the index */
  delete({ key, id }: IndexEntry): void {
    this.pend({ key, id, isAdded: false });
  }

  /** Gives the pages changes at once. @param batch sorted, without large keys; none of its entries is pending */
  takeSorted(batch: readonly EntryChange[]): void {
    this.#change(batch, false);
  }

  /** The number of changes since settling began last. */
  get pendingCount(): number {
    return this.#pending?.count ?? 0;
  }

  get isSettled(): boolean {
    return this.#pending === undefined && this.#settling === undefined;
  }

  /** Gives the pages all changes up to now. Those that come between its steps may stay pending. */
  *settle(): Steps<void> {
    while (this.#settleSome()) yield;
    const pending = this.#pending;
    this.#pending = undefined;
    this.#settling = pending?.give((batch) => this.#change(batch, pending.mostKeyBytes > largeKeyBytes));
    while (this.#settleSome()) yield;
  }

  /** Afterwards no page has a key that was deleted before the first step. Changes may come between the steps. */
  *purge(): Steps<void> {
    yield* this.settle();
    // Ids are not erased.
    if (this.#pages.get(rootPage).keys === undefined) return;
    const flush = (descent: Descent) => this.#change([], false, descent);
    for (const pass of [flush, (descent: Descent) => renewSeparators(this.#pages, rootPage, descent)])
      for (let descent: Descent | undefined = { to: undefined }; descent; descent = after(descent)) {
        pass(descent);
        yield;
      }
  }

  /** Forgets the pending changes, as the pages are given up. */
  abandon(): void {
    this.#pending = undefined;
    this.#settling = undefined;
  }

  /** @see add @see delete */
  pend(change: EntryChange): void {
    this.#pending ??= new PendingChanges();
    this.#pending.add(change);
  }

  /** @returns whether a step may be left */
  #settleSome(): boolean {
    try {
      if (this.#settling?.next().done) this.#settling = undefined;
      return this.#settling !== undefined;
    } catch (error) {
      this.abandon();
      this.#pages.lose();
      throw error;
    }
  }

  #root(): IndexPage {
    this.#pages.catchUp();
    if (!this.isSettled) atOnce(this.settle());
    return this.#pages.get(rootPage);
  }

  /** For a place out of range, this is the first or the last leaf. */
  #leafAt(place: number): FoundLeaf {
    const root = this.#root();
    if (root.below === undefined) return { leaf: root, from: 0 };
    const last = this.#lastFound.get(root);
    if (last !== undefined && place >= last.from && place < last.from + last.leaf.ids.length) return last;
    const found = this.#descend(root, place, 0, []);
    this.#lastFound.set(root, found);
    return found;
  }

  /** @param from the place of the page's first entry @param above the changes for the page that wait above it */
  #descend(page: IndexPage, place: number, from: number, above: readonly EntryChange[]): FoundLeaf {
    const { below } = page;
    if (below === undefined) return { leaf: above.length === 0 ? page : this.#changedLeaf(page, above), from };
    for (let child = 0, passed = from, start = 0; ; child += 1) {
      const end = endOfChild(page, child, above, start);
      const count = (below.counts[child] ?? 0) + growthOf(above, start, end);
      if (place < passed + count || child >= below.pages.length - 1) {
        const changes = mergeChanges(below.buffers[child] ?? [], above.slice(start, end));
        return this.#descend(this.#pages.get(pageAt(below, child)), place, passed, changes);
      }
      passed += count;
      start = end;
    }
  }

  /** @param batch sorted */
  #change(batch: readonly EntryChange[], mayBeLarge: boolean, descent?: Descent): void {
    const isLarge = mayBeLarge && batch.some(hasLargeKey);
    let root = this.#give(rootPage, batch, isLarge, descent);
    this.#lastFound.delete(root);
    while (this.#piecesOf(root, isLarge) > 1) {
      const content = root;
      root = { ...emptyPage(root.keys === undefined), below: { pages: [], counts: [], buffers: [] } };
      insertChild(root, 0, this.#pages.add(content), content);
      this.#split(root, 0, content, isLarge);
      this.#pages.set(rootPage, root);
    }
    while (root.below !== undefined && root.ids.length <= 1 && !root.below.buffers[0]?.length) {
      const [only] = root.below.pages;
      root = only === undefined ? emptyPage(root.keys === undefined) : this.#pages.own(only);
      this.#pages.set(rootPage, root);
      if (only !== undefined) this.#pages.set(only, undefined);
    }
  }

  /**
   * Hands sorted changes to a page.
   * @param mayBeLarge false if none of them has a large key
   * @param descent has all buffers on its way flushed
   * @returns the page, which may be empty or too wide now
   */
  #give(number: number, changes: readonly EntryChange[], mayBeLarge: boolean, descent?: Descent): IndexPage {
    const page = this.#pages.get(number);
    if (page.below === undefined) {
      if (changes.length === 0) return page;
      const leaf = this.#changedLeaf(page, changes);
      this.#pages.set(number, leaf);
      return leaf;
    }
    const branch = this.#pages.own(number);
    distribute(branch, changes);
    if (descent) this.#flush(branch, childOn(descent, branch), false, descent);
    // A large key would be written again with each change of the branch.
    const isLarge = mayBeLarge && changes.some(hasLargeKey);
    for (;;) {
      const child = dueChild(belowOf(branch), isLarge ? 0 : this.#width);
      if (child === undefined) return branch;
      this.#flush(branch, child, isLarge);
    }
  }

  #changedLeaf(leaf: IndexPage, changes: readonly EntryChange[]): IndexPage {
    const changed = changedLeaf(leaf, changes);
    if (changed === undefined) throw this.#pages.malformed('has other entries than the documents');
    return changed;
  }

  /** Hands a buffer to the page below. */
  #flush(branch: IndexPage, child: number, mayBeLarge: boolean, descent?: Descent): void {
    const below = belowOf(branch);
    const number = pageAt(below, child);
    const { length: formerWidth } = this.#pages.get(number).ids;
    const content = this.#give(number, below.buffers[child] ?? [], mayBeLarge, descent);
    below.buffers[child] = [];
    const { length: width } = content.ids;
    if (width === 0) {
      this.#pages.set(number, undefined);
      removeChild(branch, child);
    } else if (this.#piecesOf(content, mayBeLarge) > 1) this.#split(branch, child, content, mayBeLarge);
    else if (width < formerWidth && width < this.#narrowOf(content) && !this.#join(branch, child - 1))
      this.#join(branch, child);
  }

  #widthOf({ below }: IndexPage): number {
    return below === undefined ? this.#width : Math.min(this.#width, mostChildren);
  }

  /** Two neighbours with at most this many entries together are joined when one of them shrinks. */
  #narrowOf(page: IndexPage): number {
    return (this.#widthOf(page) * 5) >>> 3;
  }

  /** How many pages the entries of a page need, by their number. @param isLarge whether their bytes count too */
  #piecesOf(page: IndexPage, isLarge: boolean): number {
    const { ids, keys = [] } = page;
    const byBytes = isLarge ? Math.min(ids.length >>> 1, Math.ceil(bytesOfKeys(keys) / mostKeyBytes)) : 0;
    return Math.max(byBytes, Math.ceil(ids.length / this.#widthOf(page)));
  }

  /** Cuts a page below a branch into equal pieces. Its buffer must be empty. */
  #split(branch: IndexPage, child: number, content: IndexPage, isLarge: boolean): void {
    const below = belowOf(branch);
    const pieces = this.#piecesOf(content, isLarge);
    const startOf = (piece: number) => Math.ceil((piece * content.ids.length) / pieces);
    const first = sliceOf(content, 0, startOf(1));
    this.#pages.set(pageAt(below, child), first);
    below.counts[child] = countOf(first);
    for (let piece = 1; piece < pieces; piece += 1) {
      const next = sliceOf(content, startOf(piece), startOf(piece + 1));
      insertChild(branch, child + piece, this.#pages.add(next), next);
    }
  }

  /** Joins two neighbours below a branch if they are small enough. */
  #join(branch: IndexPage, child: number): boolean {
    const { pages, counts, buffers } = belowOf(branch);
    const [left, right] = [pages[child], pages[child + 1]];
    if (left === undefined || right === undefined) return false;
    const joined = joinPages(this.#pages.get(left), this.#pages.get(right), entryIn(branch, child + 1));
    if (joined.ids.length > this.#narrowOf(joined) || bytesOfKeys(joined.keys ?? []) > mostKeyBytes) return false;
    this.#pages.set(left, joined);
    this.#pages.set(right, undefined);
    counts[child] = (counts[child] ?? 0) + (counts[child + 1] ?? 0);
    buffers[child] = buffers.slice(child, child + 2).flat();
    removeChild(branch, child + 1);
    return true;
  }
}

/** Puts sorted changes into the buffers of a branch. */
function distribute(branch: IndexPage, changes: readonly EntryChange[]): void {
  const { counts, buffers } = belowOf(branch);
  let start = 0;
  for (let first = changes[0]; first !== undefined; first = changes[start]) {
    // The first page below takes all smaller entries, too.
    const child = placeAfter(branch, first, 1) - 1;
    const end = endOfChild(branch, child, changes, start + 1);
    counts[child] = (counts[child] ?? 0) + growthOf(changes, start, end);
    buffers[child] = mergeChanges(
      buffers[child] ?? [],
      end - start === changes.length ? changes : changes.slice(start, end),
    );
    start = end;
  }
}

/** The child whose buffer must be handed down; undefined if all may wait. @param room the most changes that may wait */
function dueChild({ buffers, counts }: PagesBelow, room: number): number | undefined {
  let waiting = 0;
  let fullest = 0;
  let most = 0;
  for (let child = 0; child < buffers.length; child += 1) {
    const length = buffers[child]?.length ?? 0;
    // Deletions must free their pages even if no other change ever comes this way.
    if (length > 0 && length > (counts[child] ?? 0)) return child;
    waiting += length;
    if (length <= most) continue;
    fullest = child;
    most = length;
  }
  return waiting > room ? fullest : undefined;
}

/** The place, from `from` on, of the first entry that fails the test. */
const partition = (page: IndexPage, from: number, test: (key: Key, id: string) => boolean): number =>
  partitionPoint(from, page.ids.length, (at) => test(keyIn(page, at), page.ids[at] ?? ''));

const hasLargeKey = ({ key }: EntryChange): boolean => bytesOfKey(key) > largeKeyBytes;

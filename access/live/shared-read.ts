/**
 * A watched read, shared by all subscriptions that would get the same result from it.
 *
 * A write outdates the read for a user only if the document matches the read's filter and is visible to that user
 * before or after the write, and if the user sees a difference. So no event reveals a hidden document or field.
 */
import { memoized } from '../../common/memoized.ts';
import { showsSame } from '../../replica/crdt/document.ts';
import { compileFilter, type Filter } from '../../replica/query/filters/filter.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Audience } from '../audiences/audience.ts';
import type { Audiences } from '../audiences/audiences.ts';
import { questionsOf } from '../audiences/questions.ts';
import type { Crowd, Interest, SeenChange, Viewer } from '../audiences/viewers.ts';
import { readsMasked, unmasked } from '../masked-queries.ts';
import type { Read } from './recording-reader.ts';

/** The reads of one subscription in one collection. */
export interface ReadHolder {
  readonly viewer: Viewer;
  outdated(read: SharedRead): void;
  /** @see Members.judge */
  judge(read: SharedRead, wasCurrent: boolean, isConcerned: (viewer: Viewer) => boolean): void;
}

/** The reads that hold for somebody: by key, and other results of that key by key and signature. */
const tableOf = memoized((_: Crowd) => new Map<string, SharedRead>());
const askedAt = memoized((_: Audiences) => new WeakMap<SharedRead, readonly Audience[] | undefined>());

/** How many reads were made. */
let count = 0;

export class SharedRead implements Interest {
  readonly collection: string;
  /** Over whole documents. That of the read is over what its viewer sees of them. */
  readonly filter: Filter | undefined;
  readonly read: Read;
  readonly crowd: Crowd;
  readonly number = count++;
  /** By the names of the owners, in all subscriptions: how often they hold the read. */
  readonly owners = new Map<string, number>();
  /** Those for whom the read holds at present, each with the number of its owners. */
  readonly #current = new Map<ReadHolder, number>();
  /** They hold the read until their owners have read again, as the next execution may fail. */
  #outdated: Map<ReadHolder, number> | undefined;
  /** In the table. */
  #name: string | undefined;

  /** The number of the next read. */
  static get count(): number {
    return count;
  }

  static find(viewer: Viewer, key: string, isUsable: (read: SharedRead) => boolean): SharedRead | undefined {
    const table = tableOf(viewer.crowd);
    const usable = (read: SharedRead | undefined) => (read && isUsable(read) ? read : undefined);
    return usable(table.get(key)) ?? usable(table.get(viewer.signature + key));
  }

  constructor(read: Read, crowd: Crowd) {
    this.collection = read.collection;
    this.filter = unmasked(read, crowd.form.masks).filter;
    this.read = read;
    this.crowd = crowd;
  }

  isCurrentFor(holder: ReadHolder): boolean {
    return this.#current.has(holder);
  }

  /** Whether the holder would find this at present. */
  holdsFor(holder: ReadHolder, present: Audiences): boolean {
    if (this.#current.has(holder)) return true;
    const [witness] = this.#current.keys();
    return witness !== undefined && this.isAlike(witness.viewer, holder.viewer, present);
  }

  /** Whether two viewers would find the same at present. */
  isAlike(one: Viewer, other: Viewer, present: Audiences): boolean {
    if (one.crowd !== other.crowd) return false;
    if (one === other || one.signature === other.signature) return true;
    const asked = askedAt(present);
    if (!asked.has(this)) asked.set(this, this.questionsAt(present));
    return asked.get(this)?.every((audience) => audience.has(one) === audience.has(other)) ?? false;
  }

  /** The audiences on which the read's result depends, or undefined if there are too many. */
  questionsAt(present: Audiences): readonly Audience[] | undefined {
    const { hasCursor, unshown, found, filter } = this.read;
    // A cursor may refer to a document outside the filter, whose visibility also affects the page.
    if (hasCursor) return undefined;
    const { visible, masks } = this.crowd.form;
    const isCount = found.dependsOn === 'number' && !readsMasked(filter, masks);
    const shown = isCount ? [] : masks.filter((_, place) => !unshown?.includes(place));
    const terms = [visible, ...shown.map(({ term }) => term)];
    return questionsOf(present.lastingFor(this.crowd), this.crowd, terms, this.filter);
  }

  /** @param isCurrent whether the read holds for the holder at present @returns how many of its owners hold it now */
  hold(holder: ReadHolder, owner: string, isCurrent: boolean): number {
    if (this.owners.size === 0) this.crowd.interests.add(this, this.collection, this.filter);
    add(this.owners, owner, 1);
    const owners = (this.#current.get(holder) ?? this.#outdated?.get(holder) ?? 0) + 1;
    if (isCurrent) {
      this.#outdated?.delete(holder);
      this.#current.set(holder, owners);
      this.#list(holder.viewer);
    } else this.#withdraw(holder, owners);
    return owners;
  }

  /** @returns how many of the holder's owners still hold the read */
  release(holder: ReadHolder, owner: string): number {
    add(this.owners, owner, -1);
    if (this.owners.size === 0) this.crowd.interests.delete(this, this.collection);
    const owners = add(this.#outdated?.has(holder) ? this.#outdated : this.#current, holder, -1);
    this.#unlist();
    return owners;
  }

  take(change: SeenChange): void {
    const isChanged = this.testOf(change);
    if (isChanged !== undefined) this.loseTrack(isChanged);
  }

  loseTrack(isConcerned: (viewer: Viewer) => boolean): void {
    for (const holder of this.#outdated?.keys() ?? []) {
      holder.judge(this, false, isConcerned);
      if (isConcerned(holder.viewer)) holder.outdated(this);
    }
    for (const [holder, owners] of this.#current) {
      holder.judge(this, true, isConcerned);
      if (!isConcerned(holder.viewer)) continue;
      this.#withdraw(holder, owners);
      holder.outdated(this);
    }
  }

  /** Tells for whom a change outdates the read; undefined if for nobody. */
  testOf(change: SeenChange): ((viewer: Viewer) => boolean) | undefined {
    const { mayMatch } = predicatesOf(this);
    const [before, after] = [change.showing('before', mayMatch), change.showing('after', mayMatch)];
    if (before === undefined && after === undefined) return undefined;
    let last: { was?: StoredDocument | undefined; is?: StoredDocument | undefined; differs: boolean } = {
      differs: false,
    };
    return (viewer) => {
      const [was, is] = [before?.to(viewer), after?.to(viewer)];
      if (was !== last.was || is !== last.is) last = { was, is, differs: this.#differs(was, is) };
      return last.differs;
    };
  }

  #differs(...sides: readonly (StoredDocument | undefined)[]): boolean {
    const { isMatch } = predicatesOf(this);
    const [was, is] = sides.map((document) => (document && isMatch(document) ? document : undefined));
    const { dependsOn } = this.read.found;
    if (dependsOn === 'number') return (was === undefined) !== (is === undefined);
    const matters = (document: StoredDocument | undefined) =>
      document !== undefined && (dependsOn === 'each' || dependsOn(document));
    return (matters(was) || matters(is)) && !showsSame(was?.state, is?.state);
  }

  #withdraw(holder: ReadHolder, owners: number): void {
    this.#current.delete(holder);
    this.#outdated ??= new Map();
    this.#outdated.set(holder, owners);
    this.#unlist();
  }

  #list(viewer: Viewer): void {
    const { key, found } = this.read;
    if (this.#name !== undefined || found.isPartial) return;
    const table = tableOf(this.crowd);
    this.#name = table.has(key) ? viewer.signature + key : key;
    table.set(this.#name, this);
  }

  #unlist(): void {
    if (this.#name === undefined || this.#current.size > 0) return;
    const table = tableOf(this.crowd);
    if (table.get(this.#name) === this) table.delete(this.#name);
    this.#name = undefined;
  }
}

const predicatesOf = memoized(({ filter, read, crowd }: SharedRead) => ({
  mayMatch: compileFilter(filter),
  isMatch: compileFilter(readsMasked(read.filter, crowd.form.masks) ? read.filter : undefined),
}));

/** @returns the new count */
function add<Key>(counts: Map<Key, number>, key: Key, more: number): number {
  const sum = (counts.get(key) ?? 0) + more;
  if (sum > 0) counts.set(key, sum);
  else counts.delete(key);
  return sum;
}

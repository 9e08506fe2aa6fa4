/**
 * The reads that the executions of one live query have made, each with the result documents for which it was made.
 * `liveLimits.liveReads` limits how many documents these reads keep in memory.
 */
import { PayloadTooLargeError, TidelineError } from '../../common/errors.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { DocumentChange, Watched } from '../../replica/query/live/result-change.ts';
import type { View } from '../../replica/view.ts';
import type { Router } from '../audiences/router.ts';
import type { Crowd, Follower, Interest } from '../audiences/viewers.ts';
import { allRights, type Rights } from '../rights.ts';
import { type Member, Members, type Test } from './members.ts';
import type { Read, ReadName } from './recording-reader.ts';
import { type ReadHolder, SharedRead } from './shared-read.ts';

/** By their keys. Subscriptions share these maps, too. */
export type HeldReads = ReadonlyMap<string, SharedRead>;

/** `nodes` shows a document in every event, `inserted` and `updated` only in some: so each has its own reads. */
export type Slot = 'inNodes' | 'inChanges';
export const slots: readonly Slot[] = ['inNodes', 'inChanges'];

/** A document of the result, or the rest of an event. */
export interface Owner extends Record<Slot, HeldReads> {
  readonly name: string;
}

export const noReads: HeldReads = new Map();

/** The map that was made last with a read in it. */
const lastHeld = new WeakMap<SharedRead, WeakRef<HeldReads>>();

/** @param shared from `share` @returns the map of a colleague, if that has the same */
export function heldAs(reads: ReadonlyMap<string, Read>, shared: ReadonlyMap<Read, SharedRead>): HeldReads {
  const all = [...reads.values()].flatMap((read) => shared.get(read) ?? []);
  if (all.length === 0) return noReads;
  for (const one of all.slice(-4)) {
    const known = lastHeld.get(one)?.deref();
    if (known?.size === all.length && all.every((other) => known.get(other.read.key) === other)) return known;
  }
  const held = new Map(all.map((one) => [one.read.key, one]));
  const kept = new WeakRef(held);
  for (const one of all.slice(-4)) lastHeld.set(one, kept);
  return held;
}

/** None of the methods may throw. */
export interface ReadsListener<One extends Owner> {
  /** By name. */
  readonly owners: ReadonlyMap<string, One>;
  /**
   * Called for each owner of a read that a write outdates.
   * @param isLate whether the write came during the execution, before the read was watched
   */
  outdated(owner: One, isLate: boolean): void;
  /** Called after that, once all live queries have reached the version. */
  changed(): void;
  /** The reads cannot be watched any more. */
  ended(error: Error): void;
}

/** In documents, of which a small one takes a kilobyte. A key has the lists of ids of its filter. */
const weightOf = ({ key, found }: Read): number => Math.max(1, found.documents.length) + Math.floor(key.length / 1_024);
/** Of one more owner of a read. */
const ownerWeight = 1 / 8;

interface Holder extends ReadHolder {
  readonly isUnlimited: boolean;
}

export class WatchedReads<One extends Owner> implements Follower, Disposable {
  readonly #router: Router;
  readonly #rights: Rights;
  readonly #listener: ReadsListener<One>;
  #holders: readonly Holder[] = [];
  #weight = 0;
  #isClosed = false;
  /** Undefined until a reader with other rights has asked to join. */
  members: Members | undefined;

  constructor(router: Router, rights: Rights, listener: ReadsListener<One>) {
    this.#router = router;
    this.#rights = rights;
    this.#listener = listener;
  }

  /** @see Router.version */
  get version(): number {
    return this.#router.version;
  }

  /** Returns a function that finds reads which hold for the version of this call, whenever it is called itself. */
  known(): (name: ReadName, former?: HeldReads) => Read | undefined {
    const [{ count }, { version }] = [SharedRead, this];
    return (name, former) => {
      if (this.#isClosed) return undefined;
      const holder = this.#holderOf(name);
      const isUsable = (read: SharedRead) =>
        read.number < count &&
        (version === this.version ? read.holdsFor(holder, this.#router.present) : read.isCurrentFor(holder));
      const own = former?.get(name.key);
      return (own && isUsable(own) ? own : SharedRead.find(holder.viewer, name.key, isUsable))?.read;
    };
  }

  /**
   * Converts reads to their shared form. The caller must start watching them in this turn. An execution may take
   * several turns, so new reads are checked against the writes since their version.
   * @param view the version of the reads
   * @param former reads that are already watched, and may be among them
   */
  share(reads: ReadonlyMap<Read, HeldReads>, view: View): { all: Map<Read, SharedRead>; outdated: Set<SharedRead> } {
    const all = new Map<Read, SharedRead>();
    const outdated = new Set<SharedRead>();
    const late = new Map<Holder, Interest[]>();
    for (const [read, former] of reads) {
      const holder = this.#holderOf(read);
      const isUsable = (one: SharedRead) => one.holdsFor(holder, this.#router.present);
      const own = former.get(read.key);
      const current = own?.read === read && isUsable(own) ? own : SharedRead.find(holder.viewer, read.key, isUsable);
      const made = current?.read === read ? current : new SharedRead(read, holder.viewer.crowd);
      // Two reads that both hold at present are equal.
      all.set(read, current ?? made);
      if (made === current) continue;
      const loseTrack = () => outdated.add(made) && all.set(read, made);
      const take: Interest['take'] = (change) => made.testOf(change)?.(holder.viewer) && loseTrack();
      late.getOrInsert(holder, []).push({ collection: made.collection, filter: made.filter, take, loseTrack });
    }
    for (const [{ viewer }, interests] of late) {
      const changes = changesBetween(view, this.#router.present.reader, viewer.crowd.fields.keys());
      if (changes !== undefined) this.#router.catchUp({ viewer, interests }, changes);
      else for (const interest of interests) interest.loseTrack(() => true);
    }
    return { all, outdated };
  }

  /** Whether this subscription would find the same at present. */
  holds(read: SharedRead): boolean {
    return read.holdsFor(this.#holderOf(read.read), this.#router.present);
  }

  /** Whether this subscription would have found the same as another at a version. */
  wasAlike(other: WatchedReads<One>, read: SharedRead, version: number): boolean {
    if (other.#isClosed) return false;
    const [own, theirs] = [this.#holderOf(read.read).viewer, other.#holderOf(read.read).viewer];
    return version === this.version ? read.isAlike(own, theirs, this.#router.present) : own.wasLike(theirs, version);
  }

  /** Whether the read is held, and no change has outdated it since. */
  isCurrent(read: SharedRead): boolean {
    return read.isCurrentFor(this.#holderOf(read.read));
  }

  /**
   * Adds a member if it sees the same as the host.
   * @param list the subscription's own list
   * @returns whether the member was added
   */
  admit(member: Member, list: Watched): boolean {
    const isLike = member.rights.key === this.#rights.key || this.#membersOf(list).areLike(member, this.#all());
    if (isLike) this.add(member, list);
    return isLike;
  }

  /** Adds a member who is known to see the same. */
  add(member: Member, list: Watched): void {
    if (member.rights.key === this.#rights.key) member.among?.remove(member);
    else this.#membersOf(list).add(member);
  }

  /**
   * Returns the tests of whether members would have got the same results from these reads.
   * @param outdated the reads that were valid only at `version`
   */
  testsOf(reads: readonly SharedRead[], outdated: ReadonlySet<SharedRead>, version: number): readonly Test[] {
    const { members } = this;
    if (members === undefined) return [];
    const former = [...outdated].map((read) => members.ofFormerRead(read, version));
    return [...members.ofReads(reads.filter((read) => !this.isCurrent(read))), ...former];
  }

  /** The listener's `changed` is called with the readers of the present transaction, or else of the next. */
  wake(): void {
    this.#router.wake(this);
  }

  /**
   * Watches reads in the place of an owner's former ones. Tells the listener if one is `outdated` already, but does not
   * call `changed`.
   */
  hold(owner: One, slot: Slot, reads: HeldReads, outdated?: ReadonlySet<SharedRead>): void {
    this.replace(owner, slot, reads, (read) => !outdated?.has(read));
    if (outdated?.size) for (const read of reads.values()) if (outdated.has(read)) this.#listener.outdated(owner, true);
  }

  /** Like `hold`, but tells the listener nothing. */
  replace(owner: One, slot: Slot, reads: HeldReads, isCurrent: (read: SharedRead) => boolean): void {
    for (const read of reads.values()) {
      const owners = read.hold(this.#holderOf(read.read), owner.name, isCurrent(read));
      this.#weight += owners === 1 ? weightOf(read.read) : ownerWeight;
    }
    this.#release(owner, owner[slot].values());
    this.members?.forgetReads();
    owner[slot] = reads;
  }

  /** Like `hold`, for an execution that may have left out fields: the former reads with other keys stay. */
  holdBeside(owner: One, slot: Slot, reads: HeldReads, outdated: ReadonlySet<SharedRead>): void {
    const former = owner[slot];
    owner[slot] = new Map([...former].filter(([key]) => reads.has(key)));
    this.hold(owner, slot, reads, outdated);
    owner[slot] = new Map([...former, ...reads]);
  }

  /** The error with which the subscription must end, if it holds too much. */
  get excess(): PayloadTooLargeError | undefined {
    if (this.#weight <= liveLimits.liveReads) return undefined;
    const remedy = 'select less behind references, or give their lists a smaller `first`';
    const what = 'what a live query shows behind references and through custom fields';
    return new PayloadTooLargeError(what, undefined, liveLimits.liveReads, remedy, 'documents');
  }

  forget(owner: One): void {
    for (const slot of slots) this.hold(owner, slot, noReads);
  }

  *interestsIn(crowd: Crowd): Generator<Interest> {
    for (const read of this.#all()) if (read.crowd === crowd) yield read;
  }

  notify(): void {
    this.#listener.changed();
  }

  fail(error: Error): void {
    this.#listener.ended(error);
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const owner of this.#listener.owners.values()) this.forget(owner);
    for (const { viewer } of this.#holders) this.#router.unfollow(viewer, this);
    this.members?.[Symbol.dispose]();
  }

  *#all(): Generator<SharedRead> {
    for (const owner of this.#listener.owners.values()) for (const slot of slots) yield* owner[slot].values();
  }

  #membersOf(list: Watched): Members {
    this.members ??= new Members(this.#router, this.#rights, list, this);
    return this.members;
  }

  #release({ name }: One, reads: Iterable<SharedRead>): void {
    for (const read of reads)
      this.#weight -= read.release(this.#holderOf(read.read), name) === 0 ? weightOf(read.read) : ownerWeight;
  }

  #holderOf({ collection, isUnlimited }: ReadName): Holder {
    for (const holder of this.#holders)
      if (holder.viewer.crowd.form.collection === collection && holder.isUnlimited === isUnlimited) return holder;
    const viewer = this.#router.follow(isUnlimited ? allRights : this.#rights, collection, this);
    const holder = { viewer, isUnlimited, outdated: this.#outdated, judge: this.#judge };
    this.#holders = this.#holders.concat(holder);
    return holder;
  }

  readonly #outdated = (read: SharedRead): void => {
    const { owners } = this.#listener;
    const { key } = read.read;
    for (const name of (read.owners.size < owners.size ? read.owners : owners).keys()) {
      const owner = owners.get(name);
      if (owner && (owner.inNodes.get(key) === read || owner.inChanges.get(key) === read))
        this.#listener.outdated(owner, false);
    }
    this.wake();
  };

  readonly #judge: Holder['judge'] = (read, wasCurrent, isConcerned) =>
    this.members?.judge(read, wasCurrent, isConcerned);
}

/** Undefined if the earlier view was ended, as it was too old or the state was replaced. */
function changesBetween(
  before: View,
  after: DocumentReader,
  collections: Iterable<string>,
): DocumentChange[] | undefined {
  try {
    return [...collections].flatMap((collection) =>
      Array.from(before.changedIds(collection), (id) => {
        return { collection, id, before: before.get(collection, id), after: after.get(collection, id), evicted: false };
      }),
    );
  } catch (error) {
    if (error instanceof TidelineError) return undefined;
    throw error;
  }
}

/**
 * The reads of one live query's executions, and who made them.
 * L72. A read is outdated by a change of a document that matches its filter and that its reader sees, before or after,
 *      if the reader sees a difference. So no event tells of a hidden document or field.
 * L74. The reads of one live query are limited.
 */
import { PayloadTooLargeError, TidelineError } from '../../common/errors.ts';
import { limits } from '../../common/limits.ts';
import { showsSame } from '../../replica/crdt/document.ts';
import { compileFilter, type Filter, type Predicate } from '../../replica/query/filters/filter.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import { concerning, type Touched, type Watch, type Watcher } from '../../replica/query/live/watches.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import type { View } from '../../replica/view.ts';
import { unmasked } from '../masked-queries.ts';
import type { Read } from './recording-reader.ts';
import type { Rights } from '../rights.ts';
import { isJoined, seen, sightRules } from '../sight.ts';
import { WatchedSight } from '../sight-changes.ts';
import { Verdicts } from '../verdicts.ts';

/** None of the methods may throw. */
export interface ReadsListener<Owner> {
  /** Called for each owner of a read that a change outdates. */
  outdated(owner: Owner): void;
  /** Called after that, once all live queries have reached the version. */
  changed(): void;
  /** The reads cannot be watched any more. */
  ended(error: Error): void;
}

/** Reads by their keys. */
export type Reads = ReadonlyMap<string, Read>;

/** The reads of one collection with equal rights. */
interface Sight<Owner> {
  /** Undefined if the rule follows no reference. */
  readonly rule: WatchedSight | undefined;
  readonly reads: Set<WatchedRead<Owner>>;
}

class WatchedRead<Owner> implements Watch {
  readonly collection: string;
  /** Over whole documents. That of the read is over what its reader sees of them. */
  readonly filter: Filter | undefined;
  readonly owners = new Set<Owner>();
  readonly read: Read;
  readonly sight: Sight<Owner>;
  readonly watcher: Watcher;
  /** How many reads were watched before it. */
  readonly number: number;
  #mayMatch: Predicate | undefined;
  #isMatch: Predicate | undefined;

  constructor(read: Read, sight: Sight<Owner>, watcher: Watcher, number: number) {
    this.collection = read.collection;
    this.filter = unmasked(read, read.rights.masks(read.collection)).filter;
    this.read = read;
    this.sight = sight;
    this.watcher = watcher;
    this.number = number;
  }

  isChangedBy(change: DocumentChange, versions: Readonly<Record<'before' | 'after', Verdicts>>): boolean {
    const { rights, found } = this.read;
    this.#mayMatch ??= compileFilter(this.filter);
    this.#isMatch ??= compileFilter(this.filter === this.read.filter ? undefined : this.read.filter);
    const [mayMatch, isMatch] = [this.#mayMatch, this.#isMatch];
    const shown = (side: 'before' | 'after') => {
      const document = change[side];
      const part = document !== undefined && mayMatch(document) ? seen(rights, document, versions[side]) : undefined;
      return part !== undefined && isMatch(part) ? part : undefined;
    };
    const [was, is] = [shown('before'), shown('after')];
    const { dependsOn } = found;
    if (dependsOn === 'number') return (was === undefined) !== (is === undefined);
    const matters = (document: StoredDocument | undefined) =>
      document !== undefined && (dependsOn === 'each' || dependsOn(document));
    return (matters(was) || matters(is)) && !showsSame(was?.state, is?.state);
  }
}

/** In documents, of which a small one takes a kilobyte. A key has the lists of ids of its filter. */
const weightOf = ({ key, found }: Read): number => Math.max(1, found.documents.length) + Math.floor(key.length / 1_024);
/** Of one more owner of a read. */
const ownerWeight = 1 / 8;

export class WatchedReads<Owner> implements Watcher, Disposable {
  readonly #replica: Pick<Replica, 'read' | 'watches'>;
  readonly #listener: ReadsListener<Owner>;
  readonly #sights = new Map<string, Sight<Owner>>();
  readonly #byOwner = new Map<Owner, Map<string, WatchedRead<Owner>>>();
  /** By key: those that hold for the present version. */
  readonly #current = new Map<string, WatchedRead<Owner>>();
  #count = 0;
  #weight = 0;
  #failure: Error | undefined;

  constructor(replica: Pick<Replica, 'read' | 'watches'>, listener: ReadsListener<Owner>) {
    this.#replica = replica;
    this.#listener = listener;
  }

  /** Returns a function that finds reads which hold for the version of this call, whenever it is called itself. */
  known(): (key: string) => Read | undefined {
    const count = this.#count;
    return (key) => {
      const watched = this.#current.get(key);
      return watched !== undefined && watched.number < count ? watched.read : undefined;
    };
  }

  /**
   * Watches what owners have read, instead of their former reads. Tells the listener if it is `outdated` already, but
   * does not call `changed`.
   * @param view the version of the reads
   * @param isWhole false if the owners may need their former reads, too
   * @throws {PayloadTooLargeError}
   */
  watch(recorded: ReadonlyMap<Owner, Reads>, view: View, isWhole: boolean): void {
    const added = new Map<string, WatchedRead<Owner>>();
    for (const [owner, reads] of recorded) {
      const watched = new Map(isWhole ? [] : this.#byOwner.get(owner));
      for (const [key, read] of reads) {
        const current = this.#current.get(key);
        // Another execution may have read the same at another version.
        const one = current?.read === read ? current : (added.get(key) ?? this.#made(read));
        if (one !== current) added.set(key, one);
        watched.set(key, one);
      }
      this.#assign(owner, watched);
    }
    for (const [key, one] of added) if (!one.read.found.isPartial) this.#current.set(key, one);
    if (this.#weight > limits.liveReads) {
      const remedy = 'select less behind references, or give their lists a smaller `first`';
      const what = 'what a live query shows behind references and through custom fields';
      throw new PayloadTooLargeError(what, undefined, limits.liveReads, remedy, 'documents');
    }
    this.#catchUp([...added.values()], view);
  }

  forget(owner: Owner): void {
    this.#assign(owner, new Map());
  }

  judge(touched: Touched | undefined): void {
    try {
      if (touched !== undefined) this.#judge(touched, this.#sights.values(), (rule) => rule.changesIn(touched));
      else for (const { reads } of this.#sights.values()) for (const read of reads) this.#outdate(read);
      for (const { rule } of this.#sights.values()) rule?.follow(touched);
    } catch (error) {
      this.#failure = error instanceof Error ? error : new Error(String(error));
    }
  }

  notify(): void {
    if (this.#failure === undefined) this.#listener.changed();
    else this.#listener.ended(this.#failure);
  }

  [Symbol.dispose](): void {
    for (const owner of this.#byOwner.keys()) this.forget(owner);
    for (const { rule } of this.#sights.values()) rule?.[Symbol.dispose]();
    this.#sights.clear();
  }

  #made(read: Read): WatchedRead<Owner> {
    return new WatchedRead(read, this.#sightOf(read.rights, read.collection), this, this.#count++);
  }

  #sightOf(rights: Rights, collection: string): Sight<Owner> {
    const name = `${rights.key} ${collection}`;
    const known = this.#sights.get(name);
    if (known !== undefined) return known;
    const rules = sightRules(rights, collection);
    const sight = {
      rule: isJoined(rules) ? new WatchedSight(this.#replica, collection, rules, this) : undefined,
      reads: new Set<WatchedRead<Owner>>(),
    };
    this.#sights.set(name, sight);
    return sight;
  }

  /** A read is watched as long as it has an owner. */
  #assign(owner: Owner, reads: Map<string, WatchedRead<Owner>>): void {
    for (const watched of reads.values()) {
      if (watched.owners.has(owner)) continue;
      if (watched.owners.add(owner).size === 1) this.#begin(watched);
      else this.#weight += ownerWeight;
    }
    for (const [key, watched] of this.#byOwner.get(owner) ?? []) {
      if (reads.get(key) === watched) continue;
      watched.owners.delete(owner);
      if (watched.owners.size === 0) this.#end(watched);
      else this.#weight -= ownerWeight;
    }
    if (reads.size === 0) this.#byOwner.delete(owner);
    else this.#byOwner.set(owner, reads);
  }

  #begin(watched: WatchedRead<Owner>): void {
    this.#weight += weightOf(watched.read);
    watched.sight.reads.add(watched);
    this.#replica.watches.add(watched);
  }

  #end(watched: WatchedRead<Owner>): void {
    this.#weight -= weightOf(watched.read);
    watched.sight.reads.delete(watched);
    this.#replica.watches.delete(watched);
    this.#withdraw(watched);
  }

  #withdraw(watched: WatchedRead<Owner>): void {
    if (this.#current.get(watched.read.key) === watched) this.#current.delete(watched.read.key);
  }

  /** It stays watched until its owners have read again, as their next execution may fail. */
  #outdate(watched: WatchedRead<Owner>): void {
    this.#withdraw(watched);
    for (const owner of watched.owners) this.#listener.outdated(owner);
  }

  /** @param behind returns the changes behind the references of a rule */
  #judge(
    touched: Touched,
    sights: Iterable<Sight<Owner>>,
    behind: (rule: WatchedSight) => readonly DocumentChange[],
  ): void {
    const versions = { before: new Verdicts(touched.before), after: new Verdicts(touched.after) };
    const isChanged = (watched: WatchedRead<Owner>, change: DocumentChange) => watched.isChangedBy(change, versions);
    for (const [watched, changes] of touched.changes)
      if (watched instanceof WatchedRead && changes.some((change) => isChanged(watched, change)))
        this.#outdate(watched);
    for (const { rule, reads } of sights)
      for (const watched of rule?.outdated(reads, behind(rule), touched, isChanged) ?? []) this.#outdate(watched);
  }

  /** L75. Judges new reads by what has changed since their version, as an execution may take several turns. */
  #catchUp(reads: readonly WatchedRead<Owner>[], before: View): void {
    if (reads.length === 0) return;
    const sights = new Map<Sight<Owner>, Sight<Owner>>();
    for (const read of reads) {
      const sight = sights.get(read.sight) ?? { ...read.sight, reads: new Set() };
      sight.reads.add(read);
      sights.set(read.sight, sight);
    }
    const behind = [...sights.keys()].flatMap(({ rule }) => rule?.collections ?? []);
    using after = this.#replica.read();
    const changes = changesBetween(before, after, new Set([...reads.map(({ collection }) => collection), ...behind]));
    if (changes === undefined) for (const read of reads) this.#outdate(read);
    else this.#judge({ changes: concerning(reads, changes), before, after }, sights.values(), () => changes);
  }
}

/** Undefined if the earlier view was ended, as it was too old or the state was replaced. */
function changesBetween(before: View, after: View, collections: Iterable<string>): DocumentChange[] | undefined {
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

/**
 * The profile of an operation: what each field reads, and how long it takes. Every query and mutation has one, as
 * nobody knows beforehand whether it will be slow. So it only counts, and names nothing until somebody asks.
 * The fields under a list are summed under one path: a profile grows with the query, not with its answer.
 */
import type { GraphQLResolveInfo } from 'graphql';
import type { Steps } from '../replica/environment/turns.ts';
import type { QueryNote } from '../replica/query/indexes/document-reader.ts';
import type { IndexShape } from '../replica/query/indexes/index-shape.ts';
import { observed, type ReadObserver, readObserver } from '../replica/query/indexes/read-observer.ts';

type ResponsePath = GraphQLResolveInfo['path'];

/** What one field has read in one collection. docs/guide/filters.md, section "Explanations". */
export interface Explanation {
  readonly path: string;
  readonly collection: string;
  /** Null for a scan. */
  readonly index: string | null;
  readonly documentsRead: number;
  readonly milliseconds: number;
  readonly suggestedIndex: string | null;
}

/** What one field reads in one collection. */
export class Reads {
  readonly field: FieldProfile;
  readonly collection: string;
  documents = 0;
  /** Undefined if it only fetches documents by id. */
  lastQuery: QueryNote | undefined;
  lastScan: QueryNote | undefined;
  indexes: Set<IndexShape> | undefined;

  constructor(field: FieldProfile, collection: string) {
    this.field = field;
    this.collection = collection;
  }

  get milliseconds(): number {
    return this.field.millisecondsOf(this);
  }
}

export class Profile {
  /** Whether the client gets it. */
  readonly isExplained: boolean;
  /** A monotonic clock, in milliseconds. */
  readonly elapsed: () => number;
  /** In the order in which they began. */
  readonly reads: Reads[] = [];
  /** How long a subscription has waited for its start. */
  queuedMilliseconds = 0;
  readonly #root = new FieldProfile(this, undefined, '');
  /** The last field that returned a promise: an async resolver goes on without its field on the stack. */
  #pending: FieldProfile | undefined;

  constructor(isExplained: boolean, elapsed: () => number) {
    this.isExplained = isExplained;
    this.elapsed = elapsed;
  }

  /** Calls the resolver of the field at a path. */
  resolve<Result>(path: ResponsePath | undefined, resolver: () => Result): Result {
    const field = this.#fieldAt(path);
    const result = field.during(resolver);
    if (result instanceof Promise) this.#pending = field;
    return result;
  }

  /** The same steps, which count for the present field in whichever turn they are done. */
  steps<Result>(steps: Steps<Result>): Steps<Result> {
    const observer = readObserver();
    const field = observer instanceof FieldProfile ? observer : this.#pending;
    return field === undefined ? steps : stepsOf(field, steps);
  }

  #fieldAt(path: ResponsePath | undefined): FieldProfile {
    if (path === undefined) return this.#root;
    const above = this.#fieldAt(path.prev);
    return typeof path.key === 'number' ? above : above.below(path.key);
  }
}

function* stepsOf<Result>(field: FieldProfile, steps: Steps<Result>): Steps<Result> {
  const next = () => steps.next();
  for (let step = field.during(next); ; step = field.during(next)) {
    if (step.done) return step.value;
    yield;
  }
}

class FieldProfile implements ReadObserver {
  readonly #profile: Profile;
  readonly #above: FieldProfile | undefined;
  readonly #key: string;
  /** Most operations have one field that reads, and need no map. */
  #first: FieldProfile | undefined;
  #below: Map<string, FieldProfile> | undefined;
  #last: Reads | undefined;
  /** Undefined as long as it reads one collection. */
  #byCollection: Map<string, Reads> | undefined;
  #milliseconds = 0;

  constructor(profile: Profile, above: FieldProfile | undefined, key: string) {
    this.#profile = profile;
    this.#above = above;
    this.#key = key;
  }

  get isExplained(): boolean {
    return this.#profile.isExplained;
  }

  /** The keys of the response that lead to the field, with dots. */
  get path(): string {
    const above = this.#above?.path;
    return above ? `${above}.${this.#key}` : this.#key;
  }

  below(key: string): FieldProfile {
    this.#first ??= new FieldProfile(this.#profile, this, key);
    if (this.#first.#key === key) return this.#first;
    this.#below ??= new Map();
    return this.#below.getOrInsertComputed(key, () => new FieldProfile(this.#profile, this, key));
  }

  during<Result>(work: () => Result): Result {
    if (readObserver() === this) return work();
    const begun = this.#profile.elapsed();
    try {
      return observed(this, work);
    } finally {
      this.#milliseconds += this.#profile.elapsed() - begun;
    }
  }

  /** Rules read other collections in the midst of a search. So searches share the time by their documents. */
  millisecondsOf(reads: Reads): number {
    const all = [...(this.#byCollection?.values() ?? [reads])];
    const searches = all.filter(({ lastQuery }) => lastQuery !== undefined);
    const timed = searches.length > 0 ? searches : all;
    if (!timed.includes(reads)) return 0;
    return (this.#milliseconds * (reads.documents + 1)) / timed.reduce((sum, { documents }) => sum + documents + 1, 0);
  }

  read(collection: string): void {
    this.#readsIn(collection).documents += 1;
  }

  query(how: 'index' | 'scan', note: QueryNote): void {
    const reads = this.#readsIn(note.collection);
    reads.lastQuery = note;
    if (how === 'scan') reads.lastScan = note;
    reads.indexes ??= new Set();
    for (const index of note.indexes) reads.indexes.add(index);
  }

  #readsIn(collection: string): Reads {
    const last = this.#last;
    if (last?.collection === collection) return last;
    if (last !== undefined) this.#byCollection ??= new Map([[last.collection, last]]);
    let reads = this.#byCollection?.get(collection);
    if (reads === undefined) {
      reads = new Reads(this, collection);
      this.#byCollection?.set(collection, reads);
      this.#profile.reads.push(reads);
    }
    this.#last = reads;
    return reads;
  }
}

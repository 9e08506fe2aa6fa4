/** A reader that notes what it reads and finds, so that a live query can watch it, and need not read it again (L64). */
import { converted, SharedSteps, type Steps } from '../../replica/environment/turns.ts';
import type { GroupedQuery } from '../../replica/query/aggregates/group-matches.ts';
import { type Group, readPaths } from '../../replica/query/aggregates/grouping.ts';
import type { Filter, Predicate } from '../../replica/query/filters/filter.ts';
import { compilePrecedes } from '../../replica/query/filters/order.ts';
import { spellFilter } from '../../replica/query/filters/spelling.ts';
import { isPath, withoutHidden } from '../../replica/query/hidden-fields.ts';
import type { DocumentReader } from '../../replica/query/indexes/document-reader.ts';
import type { Page, PageRequest } from '../../replica/query/pages/page-request.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Versions } from '../../replica/versions.ts';
import { GuardedReader } from '../guarded-reader.ts';
import type { Rights } from '../rights.ts';
import type { VersionJudge } from '../seen-versions.ts';
import { checkQuery, checkRead } from '../sight.ts';
import { readsOfRule } from './reads-of-rule.ts';

/** What a read found at one version. */
export interface Found {
  readonly documents: readonly StoredDocument[];
  /** A number of documents, or 1 for true. */
  readonly count: number;
  /**
   * The matches on which it depends: on their `number` alone, or on all that `each` shows, or on what those show for
   * which a predicate holds.
   */
  readonly dependsOn: 'number' | 'each' | Predicate;
  /** True if the caller did not read to the end, or what it found is not kept. */
  readonly isPartial?: boolean;
}

export interface ReadName {
  readonly collection: string;
  /** Equal for reads that find the same in every version, if their viewers see the same. */
  readonly key: string;
  /** Whether it is made without the rules, as a custom resolver may. */
  readonly isUnlimited: boolean;
}

export interface Read extends ReadName {
  readonly filter: Filter | undefined;
  readonly found: Found;
  readonly hasCursor?: boolean;
  /** The places of the masks whose fields were left out, whatever their filters say. */
  readonly unshown?: readonly number[];
}

export interface Recorder {
  /** A read with this key that is known to hold for the reader's version. */
  known(name: ReadName): Read | undefined;
  record(read: Read): void;
  /** False only if the operation shows nothing of a stored field, in any document behind a reference. */
  mayShow?: ((collection: string, key: string) => boolean) | undefined;
  /** Called for a read that a write to any collection may change. */
  readsAnywhere?: (() => void) | undefined;
}

/** A read that throws is not recorded: its filter may name a hidden field, whose changes no event may tell of. */
export class RecordingReader extends GuardedReader {
  readonly #recorder: Recorder;
  readonly #version: DocumentReader;

  /** @param shared reads `version` with these rights: all fields of the operation share its searches behind rules */
  constructor(
    version: DocumentReader,
    rights: Rights,
    subject: string | undefined,
    shared: GuardedReader,
    recorder: Recorder,
  ) {
    super(version, rights, subject, shared);
    this.#recorder = recorder;
    this.#version = version;
  }

  override get(collection: string, id: string): StoredDocument | undefined {
    return this.#one(collection, id, allShown);
  }

  /**
   * Omits the masked fields that the operation does not select, because their rules would keep users from sharing the
   * read.
   */
  override target(collection: string, id: string): StoredDocument | undefined {
    const { mayShow } = this.#recorder;
    const masks = this.rights.masks(collection);
    if (mayShow === undefined || masks.length === 0) return this.get(collection, id);
    const unshown = masks.flatMap(({ paths }, place) =>
      paths.some((one) => !isPath(one) || mayShow(collection, one[0] ?? '')) ? [] : place,
    );
    return this.#one(collection, id, unshown);
  }

  #one(collection: string, id: string, unshown: readonly number[]): StoredDocument | undefined {
    const key = this.#keyOf('get', collection, id, unshown);
    const read = this.#known(collection, key) ?? this.#got(key, collection, id, unshown);
    this.#recorder.record(read);
    return read.found.documents[0];
  }

  #got(key: string, collection: string, id: string, unshown: readonly number[]): Read {
    const document = super.get(collection, id);
    const paths = unshown.flatMap((place) => this.rights.masks(collection)[place]?.paths ?? []);
    const found: Found = { documents: document ? [withoutHidden(document, paths)] : [], count: 0, dependsOn: 'each' };
    const filter: Filter = { kind: 'eq', path: idPath, value: id };
    return { key, isUnlimited: this.isUnlimited, collection, filter, found, unshown };
  }

  #known(collection: string, key: string): Read | undefined {
    // A known read may come from a client that takes whatever part of the documents this site has.
    if (this.holdings) return undefined;
    return this.#recorder.known({ collection, key, isUnlimited: this.isUnlimited });
  }

  override *page(request: PageRequest): Steps<Page> {
    const { collection, filter, order, first, last, after, before, offset } = request;
    const key = this.#keyOf('page', collection, spellFilter(filter), order, first, last, after, before, offset);
    const page = new SharedSteps(super.page(request));
    const hasCursor = (after ?? before) !== undefined;
    const find = () =>
      converted(page.all(), ({ documents }) => ({ documents, count: 0, dependsOn: placesOf(request, documents) }));
    // No change outdates a page without documents, so a count is one read. Its first reading checks the request.
    const isCount = first === 0 && !hasCursor;
    if (isCount && this.#known(collection, `totalCount${key}`) === undefined) yield* page.all();
    const documents = isCount ? [] : (yield* this.#read(key, request, find)).documents;
    const beside = (name: Property): Steps<number> => {
      // A document that passes a cursor changes no number of matches.
      const dependsOn = name === 'totalCount' || !hasCursor ? 'number' : 'each';
      const reading = this.#read(name + key, request, () => foundBeside(page, name, dependsOn));
      return converted(reading, ({ count }) => count);
    };
    return {
      documents,
      order,
      totalCount: () => beside('totalCount'),
      hasNextPage: () => converted(beside('hasNextPage'), Boolean),
      hasPreviousPage: () => converted(beside('hasPreviousPage'), Boolean),
    };
  }

  override *matching(
    collection: string,
    filter: Filter | undefined,
  ): Generator<readonly StoredDocument[], void, undefined> {
    const key = this.#keyOf('matching', collection, spellFilter(filter));
    const known = this.#known(collection, key);
    if (known !== undefined) {
      this.#recorder.record(known);
      yield known.found.documents;
      return;
    }
    const documents: StoredDocument[] = [];
    let isPartial = true;
    try {
      for (const batch of super.matching(collection, filter)) {
        for (const document of batch) documents.push(document);
        yield batch;
      }
      isPartial = false;
    } finally {
      const found: Found = { documents, count: 0, dependsOn: 'each', isPartial };
      if (!isPartial || documents.length > 0)
        this.#recorder.record({ key, isUnlimited: this.isUnlimited, collection, filter, found });
    }
  }

  /** The read is recorded first, as a write may take away the groups that are too many. */
  override *groups(query: GroupedQuery): Steps<readonly Group[]> {
    const { collection, filter, grouping } = query;
    checkRead(this.rights, collection, readPaths(grouping));
    checkQuery(this.rights, { collection, filter });
    this.#depend('each', collection, filter);
    return yield* super.groups(query);
  }

  override count(collection: string): Steps<number> {
    this.#depend('number', collection, undefined);
    return super.count(collection);
  }

  override versionJudge(versions: Versions, collection: string, id: string | undefined): VersionJudge | undefined {
    this.#depend('each', collection, id === undefined ? undefined : { kind: 'eq', path: idPath, value: id });
    const rule = this.rights.history(collection);
    const document = id === undefined ? undefined : this.#version.get(collection, id);
    for (const read of rule && document ? readsOfRule(rule, document, this.#version) : [])
      this.#depend('each', read.collection, read.filter, true);
    return super.versionJudge(versions, collection, id);
  }

  override collections(): Steps<readonly string[]> {
    this.#recorder.readsAnywhere?.();
    return super.collections();
  }

  /** Records a read that each execution makes anew. */
  #depend(
    dependsOn: 'each' | 'number',
    collection: string,
    filter: Filter | undefined,
    isUnlimited = this.isUnlimited,
  ): void {
    const key = this.#keyOf(dependsOn, collection, spellFilter(filter), isUnlimited);
    const found: Found = { documents: [], count: 0, dependsOn, isPartial: true };
    this.#recorder.record({ key, isUnlimited, collection, filter, found });
  }

  *#read(key: string, { collection, filter, after, before }: PageRequest, find: () => Steps<Found>): Steps<Found> {
    const [{ isUnlimited }, hasCursor] = [this, (after ?? before) !== undefined];
    const read = this.#known(collection, key) ?? {
      key,
      isUnlimited,
      collection,
      filter,
      found: yield* find(),
      hasCursor,
    };
    this.#recorder.record(read);
    return read.found;
  }

  #keyOf(...parts: readonly unknown[]): string {
    return JSON.stringify([this.isUnlimited, parts]);
  }
}

const allShown: readonly number[] = [];
const idPath = ['_id'];
const none: Predicate = () => false;

type Property = 'totalCount' | 'hasNextPage' | 'hasPreviousPage';

/** No closure: V8 gives each new generator function a hidden class in the old generation. */
function* foundBeside(page: SharedSteps<Page>, name: Property, dependsOn: Found['dependsOn']): Steps<Found> {
  return { documents: [], count: Number(yield* (yield* page.all())[name]()), dependsOn };
}

/** A page that is full does not depend on the matches behind its end. */
function placesOf({ order, first, last }: PageRequest, documents: readonly StoredDocument[]): Found['dependsOn'] {
  if (last !== undefined || documents.length !== first) return 'each';
  const end = documents.at(-1);
  if (end === undefined) return none;
  const precedes = compilePrecedes(order);
  return (document) => !precedes(document)(end);
}

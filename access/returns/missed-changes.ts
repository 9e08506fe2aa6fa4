/**
 * Finds the changes since a token that may concern one user.
 *
 * For writes from before recent history, the index can only prove that the user has missed nothing. That suffices for a
 * device that was connected until a restart, however old its last event is.
 */
import { liveLimits } from '../../common/limits/live-queries.ts';
import { memoized } from '../../common/memoized.ts';
import type { Position } from '../../replica/crdt/version.ts';
import { asLongAs, atOnce, type Steps } from '../../replica/environment/turns.ts';
import type { DocumentChange } from '../../replica/query/live/result-change.ts';
import type { Replica } from '../../replica/replica.ts';
import type { WrittenDocuments } from '../../replica/written-documents.ts';
import { routerOf } from '../audiences/router.ts';
import type { Crowd, Viewer } from '../audiences/viewers.ts';
import { referredIds } from '../rule-filter.ts';
import type { Outlook } from './outlook.ts';
import { anybody, type Cover, claimKey, coverOf, grantKey, ReaderKeys } from './reader-keys.ts';
import { WriteIndex, type WrittenDocument } from './write-index.ts';

interface CrowdIndex {
  index: WriteIndex | undefined;
  /** The paths of the claims by which it files. */
  paths: string;
  /** An index did not reach back to this position. */
  tooEarly: Position;
}

interface Prepared {
  readonly index: WriteIndex;
  readonly written: WrittenDocuments;
  readonly since: Position;
}

/** For the writes that have come since the index was prepared. */
const stepsAtOnce = 8;

const indexOf = memoized((_: Crowd): CrowdIndex => ({ index: undefined, paths: '', tooEarly: -1 }));

export class MissedChanges {
  readonly #replica: Pick<Replica, 'writtenDocuments' | 'watches'>;
  readonly #viewer: Viewer;
  readonly #token: string;
  /** By place. */
  readonly #covers: readonly (Cover | undefined)[];
  /** The last result of `read`, kept so that a device's scopes of one collection find their missed writes once. */
  #last: { readonly version: number; readonly changes: readonly DocumentChange[] } | undefined;

  constructor(replica: Pick<Replica, 'writtenDocuments' | 'watches'>, viewer: Viewer, token: string) {
    this.#replica = replica;
    this.#viewer = viewer;
    this.#token = token;
    this.#covers = viewer.grants.map((grant, place) => coverOf(grant?.filter ?? viewer.part(place)));
  }

  /** Brings the index up to date, so that `read` has little left to file. */
  *prepare(): Steps<void> {
    if (this.#last?.version !== routerOf(this.#replica.watches).version) yield* this.#prepared();
  }

  /** Undefined if no index serves. */
  *#prepared(): Steps<Prepared | undefined> {
    const shared = indexOf(this.#viewer.crowd);
    for (; ; yield) {
      const written = this.#replica.writtenDocuments;
      const since = written.positionOf(this.#token);
      if (since === undefined || since === written.head || !this.#mayServe(written, since)) return undefined;
      const index = this.#indexFrom(written, since);
      if (index === undefined) return undefined;
      if (index.advance()) return { index, written, since };
      if (index.isUsableIn(written)) continue;
      // An index that has merely grown old would serve again if it began anew.
      if (!index.hasServed) shared.tooEarly = Math.max(shared.tooEarly, index.since);
      shared.index = undefined;
    }
  }

  /** Undefined if the index cannot tell the changes in this turn. */
  read(): readonly DocumentChange[] | undefined {
    const { version } = routerOf(this.#replica.watches);
    if (this.#last?.version === version) return this.#last.changes;
    const changes = this.readWith([]);
    this.#last = changes && { version, changes };
    return changes;
  }

  /** Like `read`. @param granted by place, further ids whose changes count */
  readWith(granted: Outlook['grants']): readonly DocumentChange[] | undefined {
    let steps = 0;
    const prepared = atOnce(asLongAs(() => ++steps < stepsAtOnce, this.#prepared()));
    return prepared && this.#changesIn(prepared, granted);
  }

  /** Without a claim, all writes concern each viewer. */
  #mayServe(written: WrittenDocuments, since: Position): boolean {
    const { grants } = this.#viewer;
    const areCounted = grants.every((grant) => grant === undefined || grant.counts !== undefined);
    return (
      areCounted &&
      this.#covers.some((cover) => cover !== undefined) &&
      since >= this.#startIn(written, 'earliestStart')
    );
  }

  #startIn(written: WrittenDocuments, start: 'earliestStart' | 'recentStart'): Position {
    return Math.max(...Array.from(this.#viewer.crowd.fields.keys(), (collection) => written[start](collection)));
  }

  #indexFrom(written: WrittenDocuments, since: Position): WriteIndex | undefined {
    const { crowd } = this.#viewer;
    const shared = indexOf(crowd);
    const paths = this.#covers.map((cover) => cover && [...new Set(cover.map(({ path }) => path))]);
    const text = JSON.stringify(paths);
    const known = shared.index?.isUsableIn(written) ? shared.index : undefined;
    if (known !== undefined && shared.paths !== text) return undefined;
    if (known !== undefined && known.since <= since) return known;
    if (since <= shared.tooEarly || written.head - since > liveLimits.indexedWrites / 2) return undefined;
    // Tokens come in any order, so an index reaches back twice as far as it must.
    const recentStart = this.#startIn(written, 'recentStart');
    const start = since >= recentStart ? recentStart : this.#startIn(written, 'earliestStart');
    const doubled = Math.max(2 * since - written.head, start);
    const keys = new ReaderKeys(this.#replica.watches.reader, paths);
    shared.paths = text;
    shared.index = new WriteIndex(crowd, written, keys, doubled > shared.tooEarly ? doubled : since);
    return shared.index;
  }

  #changesIn({ index, written, since }: Prepared, granted: Outlook['grants']): readonly DocumentChange[] | undefined {
    const found = new Set<WrittenDocument>();
    const find = (key: string) => {
      for (const document of index.under(key))
        if (document.positions.some((position) => position > since)) found.add(document);
    };
    find(anybody);
    for (const [place, cover] of this.#covers.entries())
      for (const { value } of cover ?? []) find(claimKey(place, value));
    for (const [place, grant] of this.#viewer.grants.entries()) {
      if (grant?.counts === undefined) continue;
      const { collection, reference } = grant.join;
      const changes = this.#changesTo(collection, found, written, since);
      if (changes === undefined) return undefined;
      const former = changes.flatMap(({ before }) => (before ? referredIds(before, reference) : []));
      for (const id of new Set([...grant.counts.keys(), ...former, ...(granted[place] ?? [])]))
        find(grantKey(place, id));
    }
    const collections = [...this.#viewer.crowd.fields.keys()];
    const changes = collections.map((collection) => this.#changesTo(collection, found, written, since));
    return changes.every((known) => known !== undefined) ? changes.flat() : undefined;
  }

  /** Undefined if one of the documents changed before recent history, or if they are too many for a turn. */
  #changesTo(collection: string, found: Iterable<WrittenDocument>, written: WrittenDocuments, since: Position) {
    const documents = [...found].filter((document) => document.collection === collection);
    const start = Math.max(since, written.recentStart(collection));
    const isEarlier = (position: Position) => position > since && position <= start;
    if (documents.length > liveLimits.resumedChanges) return undefined;
    if (documents.some(({ positions }) => positions.some(isEarlier))) return undefined;
    return written.changesAmong(
      collection,
      start,
      documents.map(({ id }) => id),
    );
  }
}

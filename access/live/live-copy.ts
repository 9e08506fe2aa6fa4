/**
 * A copy is an unordered live query whose subscriber asks only which documents were added, changed and removed. It
 * holds no result: each write is routed to the users who may see the document. So a copy's size has no limit.
 */
import { PayloadTooLargeError } from '../../common/errors.ts';
import { liveLimits } from '../../common/limits/live-queries.ts';
import { memoized } from '../../common/memoized.ts';
import { SharedSteps, type Steps } from '../../replica/environment/turns.ts';
import { documentRoom } from '../../replica/query/document-room.ts';
import type { Filter } from '../../replica/query/filters/filter.ts';
import { sortDocuments } from '../../replica/query/filters/order.ts';
import { DocumentList } from '../../replica/query/live/document-list.ts';
import { wholeResult } from '../../replica/query/live/live-query.ts';
import type { DocumentChange, ResultChange } from '../../replica/query/live/result-change.ts';
import type { StoredDocument } from '../../replica/query/stored-document.ts';
import type { Replica } from '../../replica/replica.ts';
import { questionsOf } from '../audiences/questions.ts';
import { type Router, routerOf } from '../audiences/router.ts';
import type { Crowd, Follower, Interest, SeenChange, Viewer } from '../audiences/viewers.ts';
import { GuardedReader } from '../guarded-reader.ts';
import { unmasked } from '../masked-queries.ts';
import { MissedChanges } from '../returns/missed-changes.ts';
import { idsApart, type Outlook, outlookOf } from '../returns/outlook.ts';
import type { Rights } from '../rights.ts';
import type { ReadFrom } from '../rule-filter.ts';
import { textOf } from '../text.ts';
import { CopyFilter, changeOfEdits, type Edits } from './copy-edits.ts';

/** A live query would have to send all documents of a large copy in one event. */
class CopyTooLargeError extends PayloadTooLargeError {
  constructor(maximum: number) {
    const remedy = 'read them in pages with `changes`, and subscribe with the last token as `after`';
    super('the whole result of a live query', undefined, maximum, remedy, 'documents');
  }
  override get details() {
    return { resumeFrom: 'changes' };
  }
}

export interface CopyListener {
  /** @param edits undefined if they are not known, so that the reader needs the whole result */
  edited(edits: Edits | undefined): void;
  ended(error: Error): void;
}

/** The equal copies of one viewer. */
interface ViewerCopies {
  readonly viewer: Viewer;
  readonly open: Set<LiveCopy>;
  /** Of the present turn. */
  edits: Edits | undefined;
  isLost: boolean;
  /** The signature under which the whole result was read for this viewer, until the next edit. */
  readAs: string | undefined;
}

const groupsIn = memoized((_: Crowd) => new Map<string, CopyGroup>());

/** The scopes of colleagues share their filter, so its text is made once. */
const nameOf = memoized((filter: Filter) => textOf([filter]));
const nameWithoutFilter = textOf([undefined]);

/** The copies of a crowd that have one filter. */
class CopyGroup implements Interest {
  readonly name: string;
  readonly collection: string;
  readonly filter: Filter | undefined;
  readonly edits: CopyFilter;
  readonly byViewer = new Map<Viewer, ViewerCopies>();
  /** By signature. A whole result lasts only while somebody is being sent it. */
  readonly wholes = new Map<string, { viewer: Viewer; reading: WeakRef<SharedSteps<ResultChange>> }>();
  readonly #router: Router;

  constructor(router: Router, crowd: Crowd, name: string, filter: Filter | undefined) {
    this.#router = router;
    this.name = name;
    this.collection = crowd.form.collection;
    this.edits = new CopyFilter(crowd, filter);
    this.filter = this.edits.filter;
  }

  take(change: SeenChange): void {
    this.edits.append(change, this.byViewer, (copies) => copies.edits?.length === 1 && this.#wake(copies));
  }

  loseTrack(isConcerned: (viewer: Viewer) => boolean): void {
    for (const [viewer, copies] of this.byViewer) {
      if (!isConcerned(viewer)) continue;
      copies.isLost = true;
      this.#wake(copies);
    }
  }

  forgetWhole(copies: ViewerCopies): void {
    if (copies.readAs !== undefined) this.wholes.delete(copies.readAs);
    copies.readAs = undefined;
  }

  #wake(copies: ViewerCopies): void {
    this.forgetWhole(copies);
    for (const copy of copies.open) this.#router.wake(copy);
  }
}

export class LiveCopy implements Follower, Disposable {
  readonly #replica: Replica;
  readonly #router: Router;
  readonly #rights: Rights;
  readonly #query: ReadFrom;
  readonly #listener: CopyListener;
  readonly #group: CopyGroup;
  readonly #copies: ViewerCopies;

  constructor(replica: Replica, rights: Rights, query: ReadFrom, listener: CopyListener) {
    this.#replica = replica;
    this.#router = routerOf(replica.watches);
    this.#rights = rights;
    this.#query = query;
    this.#listener = listener;
    const viewer = this.#router.follow(rights, query.collection, this);
    this.#group = this.#groupIn(viewer.crowd);
    const known = this.#group.byViewer.get(viewer);
    this.#copies = known ?? { viewer, open: new Set(), edits: undefined, isLost: false, readAs: undefined };
    this.#copies.open.add(this);
    this.#group.byViewer.set(viewer, this.#copies);
  }

  /** The change since a token's version (L36), or undefined if the replica cannot reconstruct that version. */
  since(token: string): ResultChange | undefined {
    const missed = this.#editsBy(this.#allChangesSince(token));
    return missed && changeOfEdits([missed.edits]);
  }

  /**
   * The writes since a token that may concern this user. The result serves all copies of that user while this copy is
   * open.
   */
  missedSince(token: string): MissedChanges {
    return new MissedChanges(this.#replica, this.#copies.viewer, token);
  }

  /**
   * Like `since`, with the previous state of each document. It also accepts a token that is older than recent history,
   * if the user has provably missed nothing before that.
   */
  editsSince(token: string, missed = this.missedSince(token)): Pick<ViewerCopies, 'edits'> | undefined {
    const concerning = missed.read();
    return this.#editsBy(concerning ?? this.#allChangesSince(token));
  }

  /** True only if both copies are at the current version, and their users see the same among a filter's matches. */
  seesLike(other: LiveCopy, filter: Filter | undefined): boolean {
    if (!this.#isUpToDate || !other.#isUpToDate) return false;
    const own = this.#copies.viewer;
    const theirs = other.#copies.viewer;
    if (own === theirs) return true;
    if (own.crowd !== theirs.crowd) return false;
    const { collection, visible, masks } = own.crowd.form;
    const terms = [visible, ...masks.map(({ term }) => term)];
    const whole = unmasked({ collection, filter }, masks).filter;
    const questions = questionsOf(this.#router.present, own.crowd, terms, whole);
    if (questions === undefined) return own.signature === theirs.signature;
    return questions.every((audience) => audience.has(own) === audience.has(theirs));
  }

  /** Undefined once the copy is closed: the router then no longer knows its viewer's grants. */
  outlook(): Outlook | undefined {
    const { viewer, open } = this.#copies;
    return open.has(this) ? outlookOf(viewer, this.#group.name, this.#replica.copyToken) : undefined;
  }

  /**
   * The ids of at least the documents in which this copy differs from the copy that `outlook` describes. Returns
   * undefined if there are more than `most`.
   */
  idsApartFrom(outlook: Outlook, most: number): ReadonlySet<string> | undefined {
    const { viewer } = this.#copies;
    const { token, grants } = outlook;
    const changes = this.missedSince(token).readWith(grants) ?? this.#allChangesSince(token);
    return changes && idsApart(this.#router, viewer, outlook, changes, most);
  }

  get #isUpToDate(): boolean {
    const { open, edits, isLost } = this.#copies;
    return open.has(this) && edits === undefined && !isLost;
  }

  #allChangesSince(token: string): readonly DocumentChange[] | undefined {
    const changes = [...this.#copies.viewer.crowd.fields.keys()].map((name) => this.#replica.changesSince(name, token));
    return changes.every((known) => known !== undefined) ? changes.flat() : undefined;
  }

  #editsBy(changes: readonly DocumentChange[] | undefined): Pick<ViewerCopies, 'edits'> | undefined {
    if (changes === undefined) return undefined;
    const { viewer } = this.#copies;
    const own: Pick<ViewerCopies, 'edits' | 'isLost'> = { edits: undefined, isLost: false };
    const [{ collection, filter, edits }, copies] = [this.#group, new Map([[viewer, own]])];
    const take = (change: SeenChange) => edits.append(change, copies, () => {});
    const loseTrack = () => {
      own.isLost = true;
    };
    this.#router.catchUp({ viewer, interests: [{ collection, filter, take, loseTrack }] }, changes);
    return own.isLost ? undefined : own;
  }

  /** Reads the present result, once for viewers with equal grants. Begin the steps in this turn, and do them all. */
  whole(): SharedSteps<ResultChange> {
    const [group, copies] = [this.#group, this.#copies];
    const { viewer } = copies;
    const known = group.wholes.get(viewer.signature);
    const shared = known?.viewer.signature === viewer.signature ? known.reading.deref() : undefined;
    if (shared !== undefined) return shared;
    const reading = new SharedSteps(this.#readWhole());
    group.forgetWhole(copies);
    // Nothing tells a closed copy of edits.
    if (!copies.open.has(this)) return reading;
    copies.readAs = viewer.signature;
    group.wholes.set(copies.readAs, { viewer, reading: new WeakRef(reading) });
    return reading;
  }

  interestsIn(): readonly Interest[] {
    return [this.#group];
  }

  /** Tells all equal copies of the viewer. */
  notify(): void {
    const copies = this.#copies;
    const { edits, isLost } = copies;
    if (edits === undefined && !isLost) return;
    copies.edits = undefined;
    copies.isLost = false;
    for (const copy of copies.open) copy.#listener.edited(isLost ? undefined : edits);
  }

  fail(error: Error): void {
    this[Symbol.dispose]();
    this.#listener.ended(error);
  }

  [Symbol.dispose](): void {
    const [group, copies] = [this.#group, this.#copies];
    const { viewer, open } = copies;
    this.#router.unfollow(viewer, this);
    if (!open.delete(this) || open.size > 0) return;
    group.forgetWhole(copies);
    group.byViewer.delete(viewer);
    if (group.byViewer.size > 0) return;
    groupsIn(viewer.crowd).delete(group.name);
    viewer.crowd.interests.delete(group, group.collection);
    this.#router.size.queries -= 1;
  }

  #groupIn(crowd: Crowd): CopyGroup {
    const { collection, filter } = this.#query;
    const name = filter === undefined ? nameWithoutFilter : nameOf(filter);
    const known = groupsIn(crowd).get(name);
    if (known !== undefined) return known;
    const group = new CopyGroup(this.#router, crowd, name, filter);
    groupsIn(crowd).set(name, group);
    crowd.interests.add(group, collection, group.filter);
    this.#router.size.queries += 1;
    return group;
  }

  /** @throws {CopyTooLargeError} */
  *#readWhole(): Steps<ResultChange> {
    const { collection, filter } = this.#query;
    const documents: StoredDocument[] = [];
    const hold = documentRoom('a live query', 'filter more narrowly');
    try {
      using view = this.#replica.read();
      for (const matches of new GuardedReader(view, this.#rights, undefined).matching(collection, filter)) {
        for (const match of matches) hold(match);
        if (documents.push(...matches) > liveLimits.liveDocuments)
          throw new CopyTooLargeError(liveLimits.liveDocuments);
        yield;
      }
    } catch (error) {
      this.#group.forgetWhole(this.#copies);
      throw error;
    }
    return wholeResult(DocumentList.of(yield* sortDocuments(documents, [])));
  }
}

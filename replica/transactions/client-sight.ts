/** Tells what the client of a backdated write had seen. */

import { PreconditionFailedError } from '../../common/errors.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import { millisecondsOf, timeAt } from '../crdt/clock.ts';
import { type DocumentName, keyOf } from '../crdt/delta.ts';
import { documentExists, stampsInNode, touchPosition } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { nodeAt } from '../crdt/node.ts';
import { isRestored } from '../crdt/originals.ts';
import { forEachStamp } from '../crdt/seen-part.ts';
import type { Sight } from '../crdt/sight.ts';
import type { Stamp } from '../crdt/stamp.ts';
import { type Context, covers, type Dot, type Earlier, noOthers, type Position, type Time } from '../crdt/version.ts';
import { anyTombstoneOf, awaitsErasure, type ErasureMark, erasureAt, type OwnersOf } from '../erasure/tombstones.ts';
import { newestSeenState } from '../events/seen-state.ts';
import { StoredVersions } from '../events/stored-versions.ts';
import type { Token } from '../names/causality-token.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { Overlay } from '../state/prefix/overlay.ts';
import type { Prefix } from '../state/prefix/prefix.ts';
import type { Formers } from '../state/prefix/recent-history.ts';
import type { FormerState } from '../state/views.ts';
import type { EarlierWrite, MissedRemoval, MissedRemovals, SeenDocument } from '../transaction.ts';
import { digitsOfLog, isOfClient, markOf, type SeenTimes, seenTimes } from '../undo/restored-stamps.ts';
import type { Path } from '../values/keypath.ts';
import { compareStrings } from '../values/value.ts';
import { LastRemovals } from './last-removals.ts';
import { hasMoved, type MovedSight, movedSightOf, nobody, type TokenPlacer } from './moved-sight.ts';
import { absenceTokenOf, collectionTokenOf, documentTokenOf, isSynced, shownTokenOf } from './write-basis.ts';

/** Serves one run of a transaction. */
export class ClientSight implements MissedRemovals {
  readonly #write: EarlierWrite;
  readonly #prefix: Prefix;
  /** Whether the site can place each token of the write that has been asked for. */
  readonly #isPlaced = new Map<Token, boolean>();
  readonly #standing: TokenPlacer;
  readonly #staged: Overlay;
  readonly #ownersOf: OwnersOf;
  readonly #removals: LastRemovals;
  readonly #createdAnew = new Set<string>();
  #ofDependents: readonly ClientSight[] | undefined;
  #formers: Map<string, Formers | undefined> | undefined;

  /** @param staged the transactions that the log lacks */
  constructor(
    write: EarlierWrite,
    prefix: Prefix,
    standing: TokenPlacer,
    staged = new Overlay(prefix.documents, prefix.ancestry),
    ownersOf: OwnersOf = () => [],
  ) {
    this.#write = write;
    this.#prefix = prefix;
    this.#standing = standing;
    this.#staged = staged;
    this.#ownersOf = ownersOf;
    this.#removals = new LastRemovals(prefix, staged);
  }

  /** @see EarlierWrite.onRead */
  noteRead(collection: string, id: string): void {
    this.#write.onRead?.(collection, id);
  }

  /** The time and the client that the write's entries get. The time is never 0, which would make them default data. */
  earlierAt(now: Time): Earlier {
    const { writtenAt, client } = this.#write;
    return { time: writtenAt === undefined ? now : Math.max(1, Math.min(timeAt(writtenAt), now)), client };
  }

  /** W1. The client had seen what its token shows, and what it has written itself. */
  of(collection: string, id: string, { state, hidden }: FormerState): Sight {
    const isKnown = (stamp: Stamp) => this.#isOwn(stamp) || isBackfill(stamp, state);
    const given = documentTokenOf(this.#write, collection, id);
    const isBased = given !== undefined;
    const token = this.#placed(given);
    const isUnconfirmed = (stamp: Stamp) => this.#isUnconfirmed(collection, stamp);
    const vacancyOf = (key: string) => this.#vacancyOf(collection, key);
    const arrivals = this.#prefix.removalNotes.arrivalsOf({ collection, id });
    const mayLackOwn = this.#write.isAtLinkedSite === true && this.#write.order !== undefined;
    // A client cannot have seen a document that its replica had evicted, whatever its token says (W4).
    if (token === undefined || state === undefined || (hidden && token.evicted)) {
      const moved = token === undefined ? this.#movedSightOf(given, { collection, id }, state) : undefined;
      const wasShown = isBased ? moved?.has : (stamp: Stamp) => this.#isOlder(stamp);
      const has = (stamp: Stamp) => isKnown(stamp) || wasShown?.(stamp) === true;
      const isUnseenAt = moved?.isUnseenAt;
      const seenVersion = this.#versionBy({ collection, id }, isBased ? undefined : (stamp) => this.#isOlder(stamp));
      return {
        isWhole: false,
        has: withCreation(has, state),
        isUnseenAt: isUnseenAt && ((stamp, path) => !isKnown(stamp) && isUnseenAt(stamp, path)),
        stateThen: () => undefined,
        seenVersion,
        isUnconfirmed,
        vacancyOf,
        arrivals,
        mayLackOwn,
      };
    }
    const position = seenPosition(token, id, state);
    const context: Context = { log: token.log, position, numberBefore: 0, others: token.journaled };
    const shows = this.#shownBy(context, collection, id);
    const { lastStamp } = state;
    return {
      isWhole: lastStamp.log === token.log && lastStamp.position <= position,
      has: withCreation((stamp) => isKnown(stamp) || shows(stamp) === true, state),
      isUnconfirmed,
      vacancyOf,
      arrivals,
      mayLackOwn,
      isInDoubt: (stamp) => shows(stamp) === undefined,
      stateThen: () => this.#stateAt(context, collection, id),
      seenVersion: this.#versionBy({ collection, id }, (stamp) =>
        covers({ ...context, others: noOthers }, nobody, this.#prefix.ancestry, stamp),
      ),
    };
  }

  /**
   * W4. Under a token that is not here yet, the client counts as having seen nothing, so a removal would take nothing.
   * @throws {PreconditionFailedError} the server answers it with `REPLICA_BEHIND`, so that the client tries again
   */
  checkCanRemove(collection: string, id: string): void {
    if (!this.#write.isBaseToCome) return;
    const token = documentTokenOf(this.#write, collection, id);
    if (token?.position && this.#placed(token) === undefined) throw new PreconditionFailedError(collection, id);
  }

  seenOf({ collection, id, state }: StoredDocument): SeenDocument {
    const sight = this.of(collection, id, { state, hidden: false });
    const token = documentTokenOf(this.#write, collection, id);
    const isShown = (stamp: Stamp) => this.#shows(token, stamp, stamp.time);
    return {
      has: sight.has,
      isVacated: (key) => this.#vacancyOf(collection, key) === 'yes',
      isUnconfirmed: (stamp) => this.#isUnconfirmed(collection, stamp),
      // The time of an earlier write says nothing of its arrival.
      hasReceived: (stamp) => this.#shows(token, stamp, stamp.isEarlier ? state.lastStamp.time : stamp.time),
      state: () => (isShown(state.lastStamp) ? state : (sight.stateThen() ?? sight.seenVersion?.())),
    };
  }

  /** X5. Whether the client knew of a transaction that has removed or erased a document. */
  hasSeenEnd({ collection, id }: DocumentName, dot: Dot, time: Time): boolean {
    return this.#shows(absenceTokenOf(this.#write, collection, id), dot, time);
  }

  /** Whether the client knew of a transaction. Without a token for the collection, the times decide. */
  #hasSeen(collection: string, dot: Dot, time: Time): boolean {
    return this.#shows(collectionTokenOf(this.#write, collection), dot, time);
  }

  #movedSightOf(
    token: Token | undefined,
    name: DocumentName,
    state: DocumentState | undefined,
  ): MovedSight | undefined {
    if (token === undefined || !hasMoved(this.#write, token, this.#prefix)) return undefined;
    const document = this.#prefix.documents.implied.document(name.collection, name.id, state);
    return document && movedSightOf(this.#write, token, document, this.#prefix, this.#standing);
  }

  #placed(token: Token | undefined): Token | undefined {
    if (token === undefined) return undefined;
    if (!this.#isPlaced.has(token)) this.#isPlaced.set(token, this.#standing.places(token));
    return this.#isPlaced.get(token) ? token : undefined;
  }

  #shows(given: Token | undefined, dot: Dot, time: Time): boolean {
    const token = this.#placed(given);
    if (!token?.position) return this.#isOlder({ time });
    const context = { log: token.log, position: token.position, numberBefore: 0, others: token.journaled };
    return covers(context, nobody, this.#prefix.ancestry, dot);
  }

  hasMissedErasure(name: DocumentName): boolean {
    // A requested erasure counts already: the commit of an upsert waits for its tombstone.
    if (awaitsErasure(this.#prefix, name)) return true;
    const tombstone = anyTombstoneOf(this.#prefix, name);
    return tombstone !== undefined && !this.hasSeenEnd(name, tombstone.arrival, tombstone.time);
  }

  isErased(name: DocumentName): boolean {
    return this.#erasureOver(name) !== undefined;
  }

  noteWrite(name: DocumentName, write: 'edit' | 'upsert'): void {
    const erasure = this.#write.onErased && this.#erasureOver(name);
    if (erasure === undefined) return;
    // X5. An upsert from after the erasure may mean a new document.
    const isAfter = this.#isOlder(erasure) || this.hasSeenEnd(name, erasure.arrival, erasure.time);
    if (write === 'upsert' && isAfter) this.#createdAnew.add(keyOf(name));
    if (!this.#createdAnew.has(keyOf(name))) this.#write.onErased?.(name);
  }

  /** The erasure of a document, or else of its nearest erased owner. */
  #erasureOver(first: DocumentName): ErasureMark | undefined {
    if (!this.#prefix.documents.hasErasures) return undefined;
    const staged = this.#staged;
    const reached = new Map([[keyOf(first), first]]);
    for (const name of reached.values()) {
      const { collection, id } = name;
      const erasure = erasureAt(staged, name, Number.POSITIVE_INFINITY);
      if (erasure) {
        this.noteRead(collection, id);
        return erasure;
      }
      const state = this.#removals.stampOf(name) ? this.#removals.of(name)?.state : staged.state(collection, id);
      const document = staged.implied.document(collection, id, state);
      const owners = document && this.#ownersOf(document);
      for (const owner of owners ?? []) reached.set(keyOf(owner), owner);
    }
    return undefined;
  }

  /**
   * Whether the client has missed another client's removal of a document. If the removed state is unknown, only a
   * removal that is later than the write counts as missed.
   */
  missedRemovalOf(name: DocumentName, subject: string | undefined): MissedRemoval {
    const { collection, id } = name;
    const mayHaveShown = isSynced(this.#write, collection) || shownTokenOf(this.#write, collection, id) !== undefined;
    if (!mayHaveShown) return 'none';
    const removed = this.#removals.stampOf(name);
    if (removed === undefined) {
      const since =
        this.#placed(this.#write.basedOn)?.progress?.time ?? this.earlierAt(this.#prefix.removed.newest).time;
      return this.#prefix.removed.reachBackTo(since) ? 'none' : 'unknown';
    }
    if (this.hasSeenEnd(name, removed, removed.time)) return 'none';
    const removal = this.#removals.of(name);
    if (removal === undefined) return this.#isOlder(removed) ? 'possible' : 'missed';
    if (removal.isOwn(this.#write, subject)) return 'none';
    const { has } = this.of(collection, id, { state: removal.state, hidden: false });
    const stamps = removal.state ? stampsInNode(removal.state.root) : [];
    const wasShown = stamps.some(
      (stamp) => !isBackfill(stamp, removal.state) && (has(stamp) || this.#hasSeen(collection, stamp, stamp.time)),
    );
    return wasShown ? 'missed' : 'none';
  }

  mayBeElsewhere(name: DocumentName): boolean {
    return this.#write.isAtLinkedSite === true && this.#removals.stampOf(name) === undefined;
  }

  wasShownElsewhere({ collection, id }: DocumentName): boolean {
    const token = shownTokenOf(this.#write, collection, id);
    return token !== undefined && hasMoved(this.#write, token, this.#prefix);
  }

  removedDocument(name: DocumentName): StoredDocument | undefined {
    const logged = this.#prefix.state(name.collection, name.id);
    // The log still has a document whose removal is staged.
    const state = documentExists(logged) ? logged : this.#removals.of(name)?.state;
    return this.#prefix.documents.implied.document(name.collection, name.id, state);
  }

  removedFields(name: DocumentName, fields: readonly string[]): StoredDocument | undefined {
    const whole = this.removedDocument(name);
    if (whole) return whole;
    return this.#prefix.documents.implied.document(name.collection, name.id, this.#removals.fieldsOf(name, fields));
  }

  /**
   * Whether a dependent has a write at these paths that the client had not seen. A write with `collections` has the
   * right token for each dependent. Any other write's view is widened by `seen`.
   */
  hasUnseen(collection: string, id: string, former: FormerState, paths: readonly Path[]): boolean {
    const { collections, seen } = this.#write;
    this.#ofDependents ??= collections === undefined ? this.#widened() : [this];
    const sights = this.#ofDependents.map((sight) => sight.of(collection, id, former));
    let isUnseen = false;
    const look = (stamp: Stamp) => {
      isUnseen ||= !sights.some(({ has }) => has(stamp)) && !seen?.clients.some((client) => isOfClient(stamp, client));
    };
    for (const node of paths.flatMap((path) => nodeAt(former.state?.root, path) ?? [])) forEachStamp(node, look);
    return isUnseen;
  }

  /** H24. Whether a token shows an entry, or its original. Undefined if that is not known. */
  #shownBy(context: Context, collection: string, id: string): (stamp: Stamp) => boolean | undefined {
    const prefix = this.#prefix;
    const isCovered = (stamp: Stamp) => covers(context, nobody, prefix.ancestry, stamp);
    let times: SeenTimes | undefined;
    return (stamp) => {
      if (isCovered(stamp)) return true;
      if (!isRestored(stamp)) return false;
      const mark = markOf(stamp);
      const ends = [[context.log, context.position] as const, ...(prefix.ancestry.get(context.log) ?? [])];
      const end = ends.find(([log]) => digitsOfLog(log) === mark.log)?.[1];
      if (end !== undefined && mark.position <= end) return true;
      if (end !== undefined && context.others.size === 0) return false;
      times ??= seenTimes(new StoredVersions({ prefix }), { collection, id }, isCovered);
      return times(stamp.time);
    };
  }

  /** Searches the history at most once, however many fields a write removes. */
  #versionBy(name: DocumentName, isSeen: Sight['has'] | undefined): () => DocumentState | undefined {
    let found: { readonly state: DocumentState | undefined } | undefined;
    return () => {
      found ??= { state: isSeen && newestSeenState(this.#prefix, name, isSeen) };
      return found.state;
    };
  }

  /** The token of one collection cannot tell: it stays old while that is quiet, whatever else the user sees. */
  #widened(): readonly ClientSight[] {
    const { basedOn, seen, writtenAt } = this.#write;
    const later = writtenAt && writtenAt + operationLimits.clientClockMilliseconds;
    return [...(basedOn ? [basedOn] : []), ...(seen?.tokens ?? [undefined])].map(
      (token) => new ClientSight({ ...this.#write, basedOn: token, writtenAt: later }, this.#prefix, this.#standing),
    );
  }

  /**
   * Whether the write's own client wrote an entry (M30). A client that is named only by its user may be several
   * devices, so its backdated entries count only if they are older. Values that the server set have the time of their
   * arrival, which says nothing of that order.
   */
  #isOwn(stamp: Stamp): boolean {
    const { client, isDefaultClient } = this.#write;
    if (client === undefined || !isOfClient(stamp, client)) return false;
    return !isDefaultClient || !stamp.isEarlier || this.#isOlder(stamp);
  }

  #isUnconfirmed(collection: string, stamp: Stamp): boolean {
    return this.#isOwn(stamp) && !this.#hasSeen(collection, stamp, stamp.time);
  }

  #vacancyOf(collection: string, key: string): 'yes' | 'no' | 'unknown' {
    const { removalNotes, hub } = this.#prefix;
    if (removalNotes.isVacated(collection, key)) return 'yes';
    return hub.settings.shared.includes(collection) ? 'unknown' : 'no';
  }

  #isOlder({ time }: Pick<Stamp, 'time'>): boolean {
    return millisecondsOf(time) <= (this.#write.writtenAt ?? Number.POSITIVE_INFINITY);
  }

  /** Undefined if recent history does not reach back. A run asks with one position for nearly all documents. */
  #stateAt({ log, position }: Context, collection: string, id: string): DocumentState | undefined {
    const { head, recent } = this.#prefix;
    if (log !== head.log) return undefined;
    this.#formers ??= new Map();
    const key = `${position} ${collection}`;
    if (!this.#formers.has(key)) this.#formers.set(key, recent.since(collection, position));
    const [former] = this.#formers.get(key)?.get(id) ?? [];
    if (former) return former.state;
    const state = this.#prefix.state(collection, id);
    return state?.lastStamp.log === log && state.lastStamp.position <= position ? state : undefined;
  }
}

/** H24. A restored creation has the undo's time. Whoever had seen a value that came back with it had seen it, too. */
function withCreation(has: Sight['has'], state: DocumentState | undefined): Sight['has'] {
  if (!state?.root.map?.presence.some(isRestored)) return has;
  const isSeenValue = (stamp: Stamp) => isRestored(stamp) && !stamp.isDefault && has(stamp);
  let isSeen: boolean | undefined;
  return (stamp) => {
    if (has(stamp)) return true;
    if (!isRestored(stamp) || (stamp.isEarlier && !stamp.isDefault)) return false;
    isSeen ??= stampsInNode(state.root).some(isSeenValue);
    return isSeen;
  };
}

/** Default data that was added to an existing document is nobody's edit, so it counts as seen. */
const isBackfill = ({ isDefault, origin, number }: Stamp, state: DocumentState | undefined): boolean =>
  isDefault && !state?.root.map?.presence.some((creation) => creation.origin === origin && creation.number === number);

/**
 * The position up to which a token's holder had seen a document. Between two pages of `changes`, it has the
 * documents up to the place as they are, and the others as they were when these pages began, or later.
 */
function seenPosition({ log, position, progress }: Token, id: string, state: DocumentState): Position {
  if (progress?.place === undefined) return position;
  const { place, begun, since = 0 } = progress;
  const touched = state.lastStamp.log === undefined ? Number.POSITIVE_INFINITY : touchPosition(state, log);
  const wasSent = touched < place.position || (touched === place.position && compareStrings(id, place.id) <= 0);
  return Math.min(position, Math.max(begun, since, wasSent ? place.position : 0));
}

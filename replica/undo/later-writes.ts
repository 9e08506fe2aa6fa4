/** What the log has written to a document since one of its versions, by keypath. */

import { StoreUnavailableError } from '../../common/errors.ts';
import { memoized } from '../../common/memoized.ts';
import { stampsInNode } from '../crdt/document.ts';
import type { DocumentNode } from '../crdt/document-node.ts';
import { nodeAt } from '../crdt/node.ts';
import { compareDots } from '../crdt/observed.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Write } from '../crdt/written-paths.ts';
import type { Steps } from '../environment/turns.ts';
import { isWhole } from '../erasure/tombstones.ts';
import type { Path } from '../values/keypath.ts';
import type { ServerWrites } from '../versions.ts';
import { completionAuthor, type DocumentVersion, type Versions } from '../versions.ts';
import { moveIn, movesOf, otherPlaces } from './completed-moves.ts';
import { type Descent, type Lineages, rootsInEffect } from './lineage.ts';
import { Backfills } from './migrations.ts';
import type { CompletedMove, ReorderedVersion } from './reordered-removal.ts';
import { countedBetween, type MaybeNode } from './restoration.ts';
import { isEntryOf, stampsIn } from './rivals.ts';
import { WriterSight } from './writer-sight.ts';

interface LaterWrite extends Descent, Write {
  readonly number: number;
  readonly isOfSink: boolean;
}

/** The later writes of a keypath to which an undo does not yield. */
export interface Crossing {
  /** Whether people who had not seen the version have written. A sink's increments count as such writes, and stay. */
  readonly hasEdits: boolean;
  /** Whether a sink or a migration has written. */
  readonly hasReactions: boolean;
}

export const wholeDocument: readonly Write[] = [{ kind: 'assign', path: [] }];
const versionsAtOnce = 32;

export class LaterWrites {
  readonly #own: Descent;
  readonly #version: DocumentVersion;
  readonly #versions: Versions;
  readonly #backfillsOf: (sight: WriterSight) => Backfills;
  #ownSight: WriterSight | undefined;
  /** By number, the versions that were decoded last: the fields of a document mostly ask for the same. */
  readonly #sights = new Map<number, WriterSight>();
  /** By keypath: the writes that replace its whole node, and all writes at it or below. */
  readonly #replacing = new Map<string, LaterWrite[]>();
  readonly #within = new Map<string, LaterWrite[]>();
  /** By the root of a lineage, the completions that were read so far. */
  readonly #movesByRoot = new Map<string, CompletedMove[]>();
  #inEffect: ReadonlySet<string> = new Set();
  /** The document as the log has it. */
  logged: DocumentNode | undefined;
  hasRefreshes = false;

  private constructor(version: DocumentVersion, own: Descent, versions: Versions, server: ServerWrites) {
    this.#backfillsOf = memoized((sight: WriterSight) => new Backfills(sight, server));
    this.#version = version;
    this.#versions = versions;
    this.#own = own;
  }

  /**
   * Reads the writes after a version. An undo that restored a keypath had found no write to it in effect since its
   * transaction.
   * @param asked if only these keypaths matter, the versions between a transaction and such an undo are not read
   */
  static *since(
    version: ReorderedVersion,
    lineages: Lineages,
    server: ServerWrites,
    asked?: readonly Write[],
  ): Steps<LaterWrites> {
    const writes = new LaterWrites(version, yield* lineages.descentOf(version), lineages.versions, server);
    const members: Descent[] = [];
    let last = version;
    for (let [next] = lineages.versions.laterThan(last); next; [next] = lineages.versions.laterThan(last)) {
      const undo = asked && (yield* passingUndo(next, lineages, asked));
      last = undo ?? next;
      if (last.author === completionAuthor) writes.#addCompletion(last);
      // H35. A completion is a part of its removal.
      if (last === undo || last.author === completionAuthor || version.includedUndos?.has(last.number)) continue;
      const descent = yield* lineages.descentOf(last);
      const moves = [...(version.moves ?? []), ...(writes.#movesByRoot.get(descent.root) ?? [])];
      for (const { kind, path } of last.isOutlived ? withoutMissed(last, version) : writesOf(last)) {
        const write = { kind, path, number: last.number, isOfSink: server.isOfSink(last), ...descent };
        writes.#add(write);
        for (const move of moves) for (const other of otherPlaces(write, move)) writes.#add({ ...write, path: other });
      }
      writes.hasRefreshes ||= last.isFromHub;
      if (members.push(descent) % versionsAtOnce === 0) yield;
    }
    writes.#inEffect = rootsInEffect(members.filter(({ root }) => root !== writes.#own.root));
    writes.logged = last.stateAfter()?.root;
    return writes;
  }

  /** Whether an undo has taken the version back at this keypath, and is still in effect. */
  isUndone(path: Path): boolean {
    return this.#at(path).findLast(({ root }) => root === this.#own.root)?.isInverse === !this.#own.isInverse;
  }

  isWritten(path: Path): boolean {
    return this.#at(path).some(({ root }) => this.#inEffect.has(root));
  }

  /** Whether a node was set or removed as a whole. Only an undo that reached this keypath cancels that. */
  isReplaced(path: Path): boolean {
    return this.#inEffectAt(path).some((write) => replaces(write, path));
  }

  /** Whether a person has written to the document. */
  get isEdited(): boolean {
    return this.#at([]).some((write) => this.#inEffect.has(write.root) && !this.#isReaction(write));
  }

  /** Whether a migration has written a keypath. */
  isMigrated(path: Path): boolean {
    return this.#inEffectAt(path).some((write) => this.#isBackfill(write));
  }

  isOnlyOfSinks(path: Path): boolean {
    const writes = this.#inEffectAt(path);
    return writes.length > 0 && writes.every(({ isOfSink }) => isOfSink);
  }

  /** Undefined if nobody has written a keypath, or a person who had seen the version. */
  crossing(path: Path): Crossing | undefined {
    const writes = this.#inEffectAt(path);
    if (writes.length === 0 || !writes.every((write) => this.#isReaction(write) || this.#hadMissed(write)))
      return undefined;
    return {
      hasEdits: writes.some((write) => write.kind === 'increment' || !this.#isReaction(write)),
      hasReactions: writes.some((write) => this.#isReaction(write)),
    };
  }

  /** The people at this site who have set or removed a node as a whole, oldest first. */
  replacers(path: Path): readonly WriterSight[] {
    return this.#inEffectAt(path)
      .filter((write) => !write.isInverse && replaces(write, path) && !this.#isReaction(write))
      .map(({ number }) => this.#sightOf(number))
      .filter(({ version }) => !version.isFromHub);
  }

  /**
   * What a node held before the older writes that were concurrent with the version, if these have been undone since.
   */
  beforeUndoneRivals(path: Path): MaybeNode {
    const [oldest] = this.#undoneOlderVersions(path).toSorted((a, b) => a.number - b.number);
    return nodeAt(oldest?.stateBefore()?.root, path);
  }

  /** Tests whether an entry is that of an older write, which has been undone since the version replaced it. */
  isUndoneEntry(path: Path): (stamp: Stamp) => boolean {
    const tests = this.#undoneOlderVersions(path).map((undone) => ({
      wasThere: isEntryOf(nodeAt(undone.stateBefore()?.root, path)),
      isLeft: isEntryOf(nodeAt(undone.stateAfter()?.root, path)),
    }));
    return (stamp) => tests.some(({ wasThere, isLeft }) => isLeft(stamp) && !wasThere(stamp));
  }

  #undoneOlderVersions(path: Path): readonly DocumentVersion[] {
    return this.#inEffectAt(path).flatMap(({ root, isInverse }) => {
      const [first] = (isInverse && this.#versions.ofTransaction(root)) || [];
      const [undone] = first ? this.#versions.ofDocument(this.#version, first.firstNumber + first.documents) : [];
      return undone?.transaction === root && undone.number < this.#version.number ? [undone] : [];
    });
  }

  /** Whether the document was removed. */
  get isRemoved(): boolean {
    return (this.#replacing.get('[]') ?? []).some(({ kind, root }) => kind === 'remove' && this.#inEffect.has(root));
  }

  #isReaction(write: LaterWrite): boolean {
    return write.isOfSink || this.#isBackfill(write);
  }

  #isBackfill(write: LaterWrite): boolean {
    if (write.kind === 'increment') return false;
    this.#ownSight ??= new WriterSight(this.#version);
    return this.#backfillsOf(this.#sightOf(write.number)).has(write, this.#ownSight);
  }

  #hadMissed(write: LaterWrite): boolean {
    this.#ownSight ??= new WriterSight(this.#version);
    return this.#sightOf(write.number).hadMissed(this.#ownSight, write);
  }

  #sightOf(number: number): WriterSight {
    const known = this.#sights.get(number);
    if (known) return known;
    const [version] = this.#versions.ofDocument(this.#version, number + 1);
    if (version === undefined) throw new StoreUnavailableError('the history has lost a version while it was read');
    if (this.#sights.size === versionsAtOnce) this.#sights.clear();
    const sight = new WriterSight(version);
    this.#sights.set(number, sight);
    return sight;
  }

  #inEffectAt(path: Path): readonly LaterWrite[] {
    const others = this.#at(path).filter(({ root }) => root !== this.#own.root);
    const roots = rootsInEffect(others);
    return others.filter(({ root }) => roots.has(root));
  }

  #at(path: Path): readonly LaterWrite[] {
    const above = path.flatMap((_, depth) => this.#replacing.get(keyOf(path, depth)) ?? []);
    return [...above, ...(this.#within.get(keyOf(path)) ?? [])].sort((a, b) => a.number - b.number);
  }

  /** The undo of a late removal cancels the writes of its completion. */
  #addCompletion(completion: DocumentVersion): void {
    const move = moveIn(completion);
    if (move === undefined || move.removal === this.#own.root) return;
    const { removal: root, taken } = move;
    if (!this.#movesByRoot.get(root)?.push(move)) this.#movesByRoot.set(root, [move]);
    for (const path of taken)
      this.#add({ kind: 'remove', path, number: completion.number, isOfSink: false, root, isInverse: false });
  }

  #add(write: LaterWrite): void {
    const append = (lists: Map<string, LaterWrite[]>, key: string) =>
      lists.get(key)?.push(write) ?? lists.set(key, [write]);
    if (isReplacing(write)) append(this.#replacing, keyOf(write.path));
    for (let depth = 0; depth <= write.path.length; depth++) append(this.#within, keyOf(write.path, depth));
  }
}

/**
 * The keypaths whose values have changed since a version. The next write of each usually proves that the undo must
 * leave it, so no further versions are read.
 */
export class Overwrites {
  readonly #paths = new Map<string, Path>();
  readonly #certain = new Set<string>();

  add(path: Path): void {
    this.#paths.set(keyOf(path), path);
  }

  /** Whether somebody who had seen the version has replaced the node, and no undo has taken that back. */
  isCertain(path: Path): boolean {
    return this.#certain.has(keyOf(path));
  }

  /** Reads the history up to the next write of each keypath. @returns the keypaths that this leaves open */
  *inDoubt(version: DocumentVersion, lineages: Lineages, server: ServerWrites): Steps<readonly Path[]> {
    if (this.#paths.size === 0) return [];
    const own = new WriterSight(version);
    const waiting = new Set(this.#paths.keys());
    for (const next of lineages.versions.laterThan(version)) {
      yield;
      if (server.isOfSink(next)) continue;
      const writes = next.writes.filter((write) => isReplacing(write) && waiting.has(keyOf(write.path)));
      if (writes.length === 0) continue;
      const sight = new WriterSight(next);
      const stays = yield* stayingWrites(next, lineages);
      const backfills = new Backfills(sight, server);
      for (const write of writes) {
        if (backfills.has(write, own)) continue;
        waiting.delete(keyOf(write.path));
        if (stays(write) && !sight.hadMissed(own, write)) this.#certain.add(keyOf(write.path));
      }
      if (waiting.size === 0) break;
    }
    return [...this.#paths.values()].filter((path) => !this.isCertain(path));
  }
}

/** Tests whether a write of a version is plainly in effect: no undo has touched its field. */
function* stayingWrites(version: DocumentVersion, lineages: Lineages): Steps<(write: Write) => boolean> {
  const [anyUndo] = lineages.versions.undosOf(version.transaction);
  if (anyUndo === undefined) return () => version.undoes === undefined && version.author !== completionAuthor;
  // The undo may have restored the value in another field.
  if ((yield* movesOf(version, lineages)).length > 0) return () => false;
  const undo = yield* lineages.onlyUndoOf(version);
  const fields = new Set(undo?.writes.map(({ path }) => path[0]));
  return ({ path }) => undo !== undefined && !fields.has(path[0]);
}

const keyOf = (path: Path, depth = path.length): string => JSON.stringify(path.slice(0, depth));
const isReplacing = ({ kind }: Write): boolean => kind === 'assign' || kind === 'remove';
const replaces = (write: Write, path: Path): boolean => isReplacing(write) && write.path.length <= path.length;

/** The undo of a version, if both wrote the keypaths, or the whole document. */
function* passingUndo(
  version: DocumentVersion,
  lineages: Lineages,
  asked: readonly Write[],
): Steps<DocumentVersion | undefined> {
  const isUpdate = version.kind === 'updated';
  const undo = !isUpdate || reaches(version, asked) ? yield* lineages.onlyUndoOf(version) : undefined;
  if (!undo || !(isUpdate ? reaches(undo, asked) : undo.kind !== 'updated')) return undefined;
  return isUpdate && hasLeftRival(version, undo, asked) ? undefined : undo;
}

/** Whether an undo has left entries in the keypaths that others wrote after the undone version. */
function hasLeftRival(version: DocumentVersion, undo: DocumentVersion, asked: readonly Write[]): boolean {
  const sight = new WriterSight(undo);
  const undone = new WriterSight(version);
  function hasRival(path: Path): boolean {
    const left = stampsIn(nodeAt(sight.after, path)).filter((stamp) => !sight.wrote(stamp));
    return left.length > 0 && !left.every(isEntryOf(nodeAt(undone.after, path)));
  }
  return asked.some(({ kind, path }) => kind !== 'increment' && hasRival(path));
}

/** Whether an update replaced each keypath or, where an increment is asked for, at least counted there. */
export function reaches({ kind, writes }: DocumentVersion, asked: readonly Write[]): boolean {
  const keysOf = (some: readonly Write[]) => new Set(some.map(({ path }) => keyOf(path)));
  const [replaced, written] = [keysOf(writes.filter(isReplacing)), keysOf(writes)];
  const isReached = ({ kind, path }: Write) =>
    (kind === 'increment' && written.has(keyOf(path))) || path.some((_, depth) => replaced.has(keyOf(path, depth + 1)));
  return kind === 'updated' && asked.every(isReached);
}

/** A removal that has left a version's entries had not seen it. Its completion takes what the undo restores. */
function withoutMissed(later: DocumentVersion, version: DocumentVersion): readonly Write[] {
  const dot = version.stateAfter()?.lastStamp;
  const left = later.stateAfter()?.root;
  return writesOf(later).filter(({ kind, path }) => {
    const node = kind === 'remove' && nodeAt(left, path);
    return !(node && dot && stampsInNode(node).some((stamp) => compareDots(stamp, dot) === 0));
  });
}

/** The writes of a version. In one from a spoke's refresh, each change of a counter appears as an assignment. */
function writesOf(version: DocumentVersion): readonly Write[] {
  if (version.kind === 'created') return wholeDocument;
  if (!version.isFromHub) return version.writes;
  // A remnant leaves a spoke's scope, though nobody has removed it.
  if (version.kind === 'removed') return isWhole(version.stateBefore()) ? [{ kind: 'remove', path: [] }] : [];
  const before = version.stateBefore()?.root;
  const after = version.stateAfter()?.root;
  const isCount = (path: Path) => countedBetween(nodeAt(before, path), nodeAt(after, path)) !== undefined;
  return version.writes.map(({ kind, path }) => ({ kind: isCount(path) ? 'increment' : kind, path }));
}

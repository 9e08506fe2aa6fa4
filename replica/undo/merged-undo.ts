/**
 * Undoes a transaction at the nodes that concurrent edits, sinks or migrations have written. None of these blocks an
 * undo: a person who had not seen the transaction cannot rely on it, and the others only react to it.
 */
import { isLive, mapIsLive, nodeAt, sameNode } from '../crdt/node.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Path } from '../values/keypath.ts';
import type { LaterWrites } from './later-writes.ts';
import { type Change, countedBetween, type MaybeNode, mapPresence, registerStamps, typeOf } from './restoration.ts';
import {
  exchange,
  hasThinned,
  isDisputed,
  isEntryOf,
  type Nodes,
  recount,
  replacedValues,
  stampsIn,
  survivors,
} from './rivals.ts';
import { follows, isSeenByAll, type WriterSight } from './writer-sight.ts';

/** What an undo does at a node. */
export type Merge =
  | { readonly kind: 'replace'; readonly node: MaybeNode }
  /** With `members`, those of the former map come back one by one after the changes. */
  | { readonly kind: 'changes' | 'members'; readonly changes: readonly Change[] };

export class MergedUndo {
  /** The keypaths whose former value is not restored, because it is unknown whether a concurrent writer had seen it. */
  readonly uncertain = new Set<Path>();
  readonly #root: MaybeNode;
  readonly #migrated: MaybeNode;
  readonly #former: MaybeNode;
  readonly #later: LaterWrites | undefined;

  /**
   * @param root the document as it is stored now
   * @param later undefined for a first look, without the history
   * @param former the document before the transaction
   * @param migrated that document as `migrate` would leave it
   */
  constructor(root: MaybeNode, later?: LaterWrites, former?: MaybeNode, migrated?: MaybeNode) {
    this.#former = former;
    this.#migrated = migrated;
    this.#root = root;
    this.#later = later;
  }

  /** For a node in which the transaction has a part in a conflict. Undefined for any other. */
  inConflict(path: Path, nodes: Nodes): Merge | undefined {
    const { before, after, present } = nodes;
    const hasRivalAbove = path.some((_, depth) => nodeAt(this.#root, path.slice(0, depth))?.registers.length);
    if (!hasRivalAbove && !isDisputed(before) && !isDisputed(after) && !isDisputed(present)) return undefined;
    if (this.#later?.isUndone(path) || !sameNode(present, nodeAt(this.#root, path))) return undefined;
    const going = survivors(nodes);
    if (going.length === 0 && !hasThinned(nodes)) return undefined;
    const returning = this.#unseenValues(path, nodes);
    const isEmptied = returning.length === 0 && going.length === stampsIn(present).length;
    if (isEmptied && isDisputed(after)) return { kind: 'replace', node: this.#later?.beforeUndoneRivals(path) };
    const changes = [exchange(path, present, going, returning)];
    const hasNewMembers = mapIsLive(present?.map) && !mapIsLive(after?.map);
    return (hasNewMembers && this.#members(path, nodes, changes)) || { kind: 'changes', changes };
  }

  /** For a node that was written since. Undefined if the undo must yield. */
  overWrites(path: Path, nodes: Nodes): Merge | undefined {
    const later = this.#later;
    if (!later || !sameNode(nodeAt(this.#root, path), nodeAt(later.logged, path))) return undefined;
    const crossing = later.crossing(path);
    if (crossing === undefined) return undefined;
    const { before, after, present } = nodes;
    if (!crossing.hasEdits && later.isMigrated(path)) {
      const migrated = nodeAt(this.#migrated, path);
      // Only `before` has what a set showed of its default.
      return { kind: 'replace', node: sameNode(migrated, nodeAt(this.#former, path)) ? before : migrated };
    }
    // A reset has taken the increments away already.
    if (countedBetween(before, after)) return undefined;
    if (!later.isReplaced(path)) {
      const counted = recount(path, nodes);
      if (counted) return { kind: 'changes', changes: [counted] };
      const members = typeOf(present) === 'MAP' && !mapIsLive(after?.map) && this.#members(path, nodes, []);
      if (members) return members;
    }
    if (!crossing.hasEdits) return { kind: 'replace', node: before };
    if (crossing.hasReactions) return this.#overReactions(path, nodes, later.replacers(path));
    // A value that somebody else has removed too is not restored, and the undo reports that.
    if (!isLive(present) || stampsIn(present).some(isEntryOf(after))) return undefined;
    if (typeOf(before) !== 'REGISTER' && !stampsIn(before).every(this.#isSeen(path, nodes))) return undefined;
    return { kind: 'changes', changes: [exchange(path, present, [], this.#unseenValues(path, nodes))] };
  }

  /** The concurrent edits take the place of what the server has made of them, or of the transaction. */
  #overReactions(path: Path, nodes: Nodes, writers: readonly WriterSight[]): Merge | undefined {
    const { before, present } = nodes;
    const isFormer = isEntryOf(before);
    const isEdit = (stamp: Stamp) => isFormer(stamp) || writers.some((writer) => writer.wrote(stamp));
    const edits = nodeAt(writers.at(-1)?.after, path)?.registers.filter(({ stamp }) => isEdit(stamp)) ?? [];
    if (edits.length === 0 || typeOf(present) !== 'REGISTER') return undefined;
    const isThere = isEntryOf(present);
    const returning = [...edits.filter(({ stamp }) => !isThere(stamp)), ...this.#unseenValues(path, nodes)];
    // One transaction cannot write siblings.
    if (returning.length > 1) return undefined;
    const going = registerStamps(present).filter((stamp) => !isEdit(stamp));
    return { kind: 'changes', changes: [exchange(path, present, going, returning)] };
  }

  #members(path: Path, { before }: Nodes, changes: readonly Change[]): Merge | undefined {
    if (!before || typeOf(before) !== 'MAP' || this.#later?.isReplaced(path)) return undefined;
    return {
      kind: 'members',
      changes: [...changes, { path, wanted: undefined, intents: [mapPresence(path, before)] }],
    };
  }

  /** The values that only the transaction has replaced. Without it, they would be in the conflict. */
  #unseenValues(path: Path, nodes: Nodes) {
    const isSeen = this.#isSeen(path, nodes);
    const isUndone = this.#later?.isUndoneEntry(path);
    const unseen = replacedValues(nodes).filter(({ stamp }) => !isUndone?.(stamp) && !isSeen(stamp));
    if (unseen.length === 0 || isDisputed(nodes.before) || !this.#later?.isMigrated(path)) return unseen;
    const migrated = nodeAt(this.#migrated, path)?.registers[0];
    return migrated ? unseen.map(({ stamp }) => ({ stamp, value: migrated.value })) : unseen;
  }

  /** Tests whether a later write would have dropped an entry, if the transaction had not done so first. */
  #isSeen(path: Path, { after, present }: Nodes): (stamp: Stamp) => boolean {
    const writers = this.#later?.replacers(path) ?? [];
    // A rival that is not in the log yet, or came from the hub, has only its stamp to show.
    const isLeft = isEntryOf(after);
    const rivals = writers.length > 0 ? [] : registerStamps(present).filter((stamp) => !isLeft(stamp));
    return (stamp) => {
      const answers = [
        ...writers.map((writer) => writer.hadSeen(stamp)),
        ...rivals.map((rival) => this.#hadSeen(rival, stamp)),
      ];
      if (answers.every((answer) => answer === false)) return false;
      if (!answers.includes(true)) this.uncertain.add(path);
      return true;
    };
  }

  /** @see WriterSight.hadSeen */
  #hadSeen(rival: Stamp, entry: Stamp): boolean | undefined {
    if (isSeenByAll(entry, this.#root)) return true;
    if (rival.time < entry.time) return false;
    return follows(rival, entry) ? true : undefined;
  }
}

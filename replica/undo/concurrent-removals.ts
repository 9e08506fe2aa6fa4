/**
 * H35. Finds the removals and the undos of a document that had not seen each other.
 *
 * Known limit: if a reset had seen neither an increment nor the opposite increment that undid it, both survive, and the
 * field stays as a counter with the value 0.
 */

import type { DocumentName } from '../crdt/delta.ts';
import { stampsInNode } from '../crdt/document.ts';
import { nodeAt } from '../crdt/node.ts';
import { compareDots, isAmong } from '../crdt/observed.ts';
import { isRestored } from '../crdt/originals.ts';
import type { Stamp } from '../crdt/stamp.ts';
import type { Time, Writer } from '../crdt/version.ts';
import { each, type Steps } from '../environment/turns.ts';
import { isWhole } from '../erasure/tombstones.ts';
import { spokeOf } from '../names/spoke-names.ts';
import type { StoredDocument } from '../query/stored-document.ts';
import { overlaps, type Path } from '../values/keypath.ts';
import { completionAuthor, type DocumentVersion, type VersionSight, type Versions } from '../versions.ts';
import { movesOf } from './completed-moves.ts';
import { type HadOriginal, Leftovers } from './leftovers.ts';
import { Lineages } from './lineage.ts';
import { isShownByToken } from './recorded-token.ts';
import { type Pair, type ReorderedVersion, reordered } from './reordered-removal.ts';
import { isOfClient } from './restored-stamps.ts';

export interface Completion {
  readonly leftovers: Leftovers;
  /** Undefined if the removal had entered the log before the mistake. */
  readonly removal: { readonly transaction: string; readonly writer: Writer } | undefined;
}

type HadSeen = (stamp: Stamp) => boolean;

const concerns = ({ undo }: Pair, path: Path): boolean =>
  undo.kind === 'created' || undo.writes.some((write) => overlaps(write.path, path));

const encloses = ({ undo, undone }: Pair, { number }: DocumentVersion): boolean =>
  undone.number < number && number < undo.number;

export class ConcurrentRemovals {
  readonly #versions: Versions;
  /** By transaction: the number after its last version. */
  readonly #ends = new Map<string, number>();

  constructor(versions: Versions) {
    this.#versions = versions;
  }

  /** @param arrived the numbers of new versions: undos, and removals that have left something */
  *completionsOf(document: DocumentName, arrived: ReadonlySet<number>): Steps<readonly Completion[]> {
    const versions = this.#versions;
    const [sighted] = versions.withSight(document);
    const pairs = sighted ? yield* this.#pairsOf(document) : [];
    if (pairs.length === 0) return [];
    const fresh = pairs.filter(({ undo }) => arrived.has(undo.number));
    // A new undo may restore what an earlier undo had left over.
    const numbers = [...arrived, ...(fresh.length > 0 ? pairs : []).map(({ undone }) => undone.number + 1)].sort(
      (a, b) => a - b,
    );
    const completions: Completion[] = [];
    for (const version of versions.withSight(document, (numbers.at(-1) ?? 0) + 1)) {
      yield;
      if (version.number < (numbers[0] ?? 0)) break;
      const sight = version.sight();
      if (!sight?.removals.length) continue;
      // The removal's own undo and redo have decided about its keypaths.
      const [ownUndo] = versions.undosOf(version.transaction);
      if (ownUndo !== undefined) continue;
      const met = version.isOutlived || pairs.some((pair) => encloses(pair, version)) ? pairs : [];
      for (const completion of yield* this.#completions(version, sight, met)) completions.push(completion);
    }
    if (fresh.some(isOfSpoke)) {
      const isLacking = !(yield* withoutOriginals(versions, pairs)).leftovers.isEmpty;
      if (isLacking) completions.push(yield* withoutOriginals(versions, pairs, yield* this.#hadOriginals(document)));
    }
    return completions.filter(({ leftovers }) => !leftovers.isEmpty);
  }

  /** A removal's version together with its completion, if it has got that, so that an undo takes back both. */
  *completed(version: DocumentVersion, present: StoredDocument | undefined): Steps<ReorderedVersion> {
    const sight = version.sight();
    if (!sight?.removals.length) return version;
    const before = version.stateBefore();
    const hasMissed =
      version.isOutlived ||
      this.#versions.hasCompletionAfter(version) ||
      sight.removals.some(({ path, replaced }) => replaced || !nodeAt(before?.root, path));
    // The undo of a remnant's write gives up once the document is back.
    const mayReorder = version.isIdle || isWhole(before);
    const all = hasMissed ? yield* this.#pairsOf(version, mayReorder ? undefined : version.number) : [];
    const pairs = all.filter(({ undone }) => undone.number < version.number);
    if (pairs.length === 0) return version;
    const due = (yield* this.#completions(version, sight, pairs)).map(({ leftovers }) => leftovers);
    return reordered(
      version,
      sight,
      due.filter((leftovers) => !leftovers.areIn(present)),
      pairs.filter((pair) => encloses(pair, version)),
    );
  }

  *#completions(version: DocumentVersion, sight: VersionSight, all: readonly Pair[]): Steps<readonly Completion[]> {
    const { writer, removals } = sight;
    const completions: Completion[] = [];
    let hadSeen: HadSeen | undefined;
    for (const removal of removals) {
      const { path, floors, observed } = removal;
      const pairs = all.filter((pair) => concerns(pair, path));
      yield;
      if (!pairs.some(({ undone }) => undone.number < version.number)) continue;
      hadSeen ??= yield* this.#sightOf(version, writer, all);
      // What the transaction wrote after its removal stays.
      const covers = (stamp: Stamp) =>
        compareDots(stamp, writer) !== 0 &&
        (observed ? isSeenByClient(removal, writer, stamp) : hadSeen?.(stamp) === true);
      const leftovers = new Leftovers({ path, floors, covers });
      yield* each(pairs, (pair) => isSecondRemoval(pair) || leftovers.add(pair.undo, pair.undone));
      completions.push({ leftovers, removal: { transaction: version.transaction, writer } });
    }
    return completions;
  }

  /**
   * S3. A spoke's write names only a few dots. Its former writes tell what else it had seen. A spoke shows one state of
   * its hub, so it had also seen all that the hub had logged before any of these dots.
   */
  *#sightOf(removal: DocumentVersion, writer: Writer, pairs: readonly Pair[]): Steps<HadSeen> {
    const spoke = spokeOf(writer.origin);
    const writers = [writer];
    const isNamed = (stamp: Stamp) => writers.some((one) => one.covers(stamp));
    if (spoke === undefined) return isNamed;
    const oldest = pairs.reduce((least, { undone }) => Math.min(least, undone.number), removal.number);
    for (const version of this.#versions.ofDocument(removal, removal.number)) {
      if (version.number < oldest) break;
      const former = version.sight()?.writer;
      if (former && writer.covers(former)) writers.push(former);
      const last = version.stateAfter()?.lastStamp;
      if (last && spokeOf(last.origin) !== spoke && isNamed(last))
        return (stamp) => isNamed(stamp) || (stamp.log === last.log && stamp.position <= last.position);
      yield;
    }
    return isNamed;
  }

  /** A hub that was restored from a backup lacks entries that nobody has removed. Its history lacks their times too. */
  *#hadOriginals(document: DocumentName): Steps<HadOriginal> {
    const times = new Set<Time>();
    yield* each(this.#versions.ofDocument(document), (version) => {
      const root = version.stateBefore()?.root;
      for (const stamp of root ? stampsInNode(root) : [])
        if (!isRestored(stamp) || spokeOf(stamp.origin) === undefined) times.add(stamp.time);
    });
    return ({ time }) => times.has(time);
  }

  /** @returns oldest first */
  *#pairsOf(document: DocumentName, below?: number): Steps<readonly Pair[]> {
    const versions = this.#versions;
    const pairs: Pair[] = [];
    for (const undo of versions.undosIn(document, below)) {
      const { undoes = '' } = undo;
      if (!this.#ends.has(undoes)) {
        const [first] = versions.ofTransaction(undoes) ?? [];
        this.#ends.set(undoes, first ? first.firstNumber + first.documents : 0);
      }
      const [undone] = versions.ofDocument(document, this.#ends.get(undoes));
      if (undone?.transaction === undoes && undone.author !== completionAuthor) pairs.push({ undo, undone });
      yield;
    }
    return pairs.reverse();
  }
}

function isSeenByClient(
  { observed = [], replaced = [] }: VersionSight['removals'][number],
  writer: Writer,
  stamp: Stamp,
): boolean {
  if (isAmong(replaced, stamp)) return true;
  // H24. A client may have seen only some entries of an undo.
  if (isRestored(stamp)) return false;
  // The recorded token shows what no operation can list: a mistake that has left no entry, or the value that it took.
  if (isShownByToken(writer, stamp)) return true;
  const { client, time = 0 } = writer.earlier ?? {};
  // W1. A client has seen its own former writes.
  return (
    isAmong(observed, stamp) || (!!client && isOfClient(stamp, client) && stamp.time <= time && writer.covers(stamp))
  );
}

/** Of all undos, only those of spokes have a sight. */
const isOfSpoke = ({ undo }: Pair): boolean => undo.sight() !== undefined;

const isGone = (version: DocumentVersion): boolean => !isWhole(version.stateBefore());

const isSecondRemoval = ({ undo, undone }: Pair): boolean => isGone(undone) && isWhole(undo.stateAfter());

/** What a spoke has restored though the hub had removed it before the mistake arrived. */
function* withoutOriginals(versions: Versions, pairs: readonly Pair[], hadOriginal?: HadOriginal): Steps<Completion> {
  const leftovers = new Leftovers({ path: [], floors: [], covers: () => false, hadOriginal });
  // If two sites have removed a document, it comes back once both have undone that.
  const isReleased = (second: DocumentVersion) =>
    isGone(second) && pairs.some((first) => encloses(first, second) && !isGone(first.undone));
  const lineages = new Lineages(versions);
  for (const { undo, undone } of pairs.filter(isOfSpoke)) {
    // These originals had only moved, and the mistake's completion has taken them.
    const moves = (yield* movesOf(undone, lineages)).filter(({ completion }) => completion.number < undo.number);
    const spared = moves.map(({ source }) => source);
    if (!isReleased(undone)) leftovers.add(undo, undone, spared);
    yield;
  }
  return { leftovers, removal: undefined };
}

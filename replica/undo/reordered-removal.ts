/** Gives a removal the states that it would have had if it had come after the undos that enclose it. */
import { minus } from '../../common/amounts.ts';
import { applyOperations, existingState, stampsInNode, valueAt } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { Edit } from '../crdt/map.ts';
import { nodeAt } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { DraftWriter, NarrowWriter } from '../crdt/writers.ts';
import { DocumentDraft } from '../crdt/writes.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import type { DocumentVersion, VersionSight } from '../versions.ts';
import type { Leftovers } from './leftovers.ts';
import { replacement, typeOf } from './restoration.ts';

export interface ReorderedVersion extends DocumentVersion {
  /** The numbers of the later undos that its states include. */
  readonly includedUndos?: ReadonlySet<number>;
  /** The completions of moved values that its states include. */
  readonly moves?: readonly CompletedMove[];
}

export interface CompletedMove {
  /** The transaction of a late removal, and the keypath that it has found empty. */
  readonly removal: string;
  readonly source: Path;
  /** The nodes to which the value had moved. */
  readonly taken: readonly Path[];
}

export interface Pair {
  readonly undo: DocumentVersion;
  readonly undone: DocumentVersion;
}

type State = DocumentState | undefined;

/** @param done the completions that the document has got @param pairs oldest first */
export function reordered(
  removal: DocumentVersion,
  { writer: { time }, removals }: VersionSight,
  done: readonly Leftovers[],
  pairs: readonly Pair[],
): ReorderedVersion {
  // Dots that no entry has, because each operation drops the entries of its own.
  const writerOf = (number: number) => new DraftWriter('', number, time, { time, client: undefined });
  const removed = removals.map(({ path }) => path);
  const completed = (state: State) =>
    done.reduce((at, leftovers, index) => {
      const operations = [...leftovers.operationsOn(at?.root)];
      return operations.length > 0 ? applyOperations(at, operations, writerOf(index)) : at;
    }, state);
  let [before, after] = [removal.stateBefore(), completed(removal.stateAfter())];
  for (const { undo, undone } of pairs) {
    const original = undone.stateBefore();
    const mistaken = undone.stateAfter();
    const restored = withoutRivals(undo.stateAfter(), removal);
    const left = completed(restored);
    if (!before && !after) {
      [before, after] = [restored, left];
      continue;
    }
    const [early, late] = [
      new DocumentDraft(before, writerOf(done.length)),
      new DocumentDraft(after, writerOf(done.length)),
    ];
    for (const path of restoredPaths(undo, removed)) {
      // The undo may not have seen the other increments that the removal has reset.
      const by = minus(countAt(original, path), countAt(mistaken, path));
      if (typeOf(nodeAt(before?.root, path)) === 'COUNTER' && !Number.isNaN(by))
        early.redo({ kind: 'increment', path, by });
      else copy(restored, early, path);
      copy(left, late, path);
    }
    // The mistake may have left the presence of a map.
    for (const { kind, path } of undo.writes)
      if (kind === 'makeMap' && !nodeAt(left?.root, path)) copy(left, late, path);
    [before, after] = [early.state, late.state];
  }
  return {
    ...removal,
    isIdle: !before && !after,
    includedUndos: new Set(pairs.map(({ undo }) => undo.number)),
    before: () => removal.documentOf(before),
    after: () => removal.documentOf(after),
    stateBefore: () => existingState(before),
    stateAfter: () => existingState(after),
  };
}

/** The document after an undo, without what others wrote since the removal: a conflict may hide a restored value. */
function withoutRivals(restored: State, removal: DocumentVersion): State {
  const left = removal.stateAfter();
  if (!restored || removal.isIdle) return restored;
  const kept = distinctDots([restored.lastStamp, ...(left ? stampsInNode(left.root) : [])]);
  const edit = new Edit(new NarrowWriter(new DraftWriter('', 0, 0), (dot) => !isAmong(kept, dot)));
  return edit.end(edit.dropNode(restored.root), restored.lastStamp);
}

/** The removed keypaths whose values an undo wrote, each once. */
function restoredPaths({ writes }: DocumentVersion, removed: readonly Path[]): Iterable<Path> {
  const within = writes.filter(
    ({ kind, path }) => kind !== 'makeMap' && removed.some((above) => isWithin(path, above)),
  );
  return new Map(within.map(({ path }) => [JSON.stringify(path), path])).values();
}

/** NaN if the keypath has a value that is no number. */
function countAt(state: State, path: Path): number {
  const value = (state && valueAt(state, path)) ?? 0;
  return typeof value === 'number' ? value : Number.NaN;
}

export function copy(source: State, target: DocumentDraft, path: Path): void {
  for (const intent of replacement(path, nodeAt(target.state?.root, path), nodeAt(source?.root, path)))
    target.redo(intent);
}

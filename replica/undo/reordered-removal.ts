/** H38. Gives a removal the states that it would have had if it had come after the undos that enclose it. */
import { applyOperations, stampsInNode } from '../crdt/document.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import { Edit } from '../crdt/map.ts';
import { nodeAt } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { DraftWriter, NarrowWriter } from '../crdt/writers.ts';
import { DocumentDraft } from '../crdt/writes.ts';
import { storedDocument } from '../query/stored-document.ts';
import { isWithin, type Path } from '../values/keypath.ts';
import type { DocumentVersion, VersionSight } from '../versions.ts';
import type { Leftovers } from './leftovers.ts';
import { countedBetween, replacement } from './restoration.ts';

export interface ReorderedVersion extends DocumentVersion {
  /** The numbers of the later undos that its states include. */
  readonly includes?: ReadonlySet<number>;
}

type State = DocumentState | undefined;

/** @param done the completions that the document has got @param undos oldest first */
export function reordered(
  removal: DocumentVersion,
  { writer: { time }, removals }: VersionSight,
  done: readonly Leftovers[],
  undos: readonly DocumentVersion[],
): ReorderedVersion {
  // Dots that no entry has, because each operation drops the entries of its own.
  const writerOf = (number: number) => new DraftWriter('', number, time, { time, client: undefined });
  const removed = removals.map(({ path }) => path);
  const completed = (state: State) =>
    done.reduce((at, leftovers, index) => {
      const operations = [...leftovers.operationsOn(at?.root)];
      return operations.length > 0 ? applyOperations(at, operations, writerOf(index)) : at;
    }, state);
  let [before, after] = [removal.before()?.state, completed(removal.after()?.state)];
  for (const undo of undos) {
    const [mistaken, whole] = [undo.before()?.state, undo.after()?.state];
    const restored = withoutRivals(whole, removal);
    const left = completed(restored);
    if (!before && !after) {
      [before, after] = [restored, left];
      continue;
    }
    const [early, late] = [
      new DocumentDraft(before, writerOf(done.length)),
      new DocumentDraft(after, writerOf(done.length)),
    ];
    for (const [path, isCounted] of restoredPaths(undo, removed)) {
      const by = isCounted && countedBetween(nodeAt(mistaken?.root, path), nodeAt(whole?.root, path));
      if (by) early.redo({ kind: 'increment', path, by });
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
    includes: new Set(undos.map(({ number }) => number)),
    before: () => storedDocument(removal.collection, removal.id, before),
    after: () => storedDocument(removal.collection, removal.id, after),
  };
}

/** The document after an undo, without what others wrote since the removal: a conflict may hide a restored value. */
function withoutRivals(restored: State, removal: DocumentVersion): State {
  const left = removal.after()?.state;
  if (!restored || removal.isIdle) return restored;
  const kept = distinctDots([restored.lastStamp, ...(left ? stampsInNode(left.root) : [])]);
  const edit = new Edit(new NarrowWriter(new DraftWriter('', 0, 0), (dot) => !isAmong(kept, dot)));
  return edit.end(edit.dropNode(restored.root), restored.lastStamp);
}

/** The removed keypaths whose values an undo wrote, each with whether it incremented there. */
function restoredPaths({ writes }: DocumentVersion, removed: readonly Path[]): Iterable<readonly [Path, boolean]> {
  const found = new Map<string, readonly [Path, boolean]>();
  for (const { kind, path } of writes) {
    const key = JSON.stringify(path);
    if (kind !== 'makeMap' && !found.has(key) && removed.some((above) => isWithin(path, above)))
      found.set(key, [path, kind === 'increment']);
  }
  return found.values();
}

function copy(source: State, target: DocumentDraft, path: Path): void {
  for (const intent of replacement(path, nodeAt(target.state?.root, path), nodeAt(source?.root, path)))
    target.redo(intent);
}

/**
 * H39. Ann removes a field by mistake, and Bob overwrites its value without having seen that. Ann's undo restores
 * nothing, as Bob has replaced the value. So Bob's undo must restore it, although his write had found the field empty.
 */
import { undoLimits } from '../../common/limits/history.ts';
import { nodeAt } from '../crdt/node.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import type { DocumentVersion, Versions } from '../versions.ts';
import type { MaybeNode } from './restoration.ts';
import { WriterSight } from './writer-sight.ts';

export class MissedRemovals {
  readonly #version: DocumentVersion;
  readonly #versions: Versions;
  #nodesByPath: ReadonlyMap<string, MaybeNode> | undefined;

  constructor(version: DocumentVersion, versions: Versions) {
    this.#version = version;
    this.#versions = versions;
  }

  /** What a removal took that the version's writer had missed, and that has been undone since. */
  takenAt(path: Path): MaybeNode {
    this.#nodesByPath ??= this.#find();
    return this.#nodesByPath.get(formatKeypath(path));
  }

  #find(): ReadonlyMap<string, MaybeNode> {
    const version = this.#version;
    const found = new Map<string, MaybeNode>();
    const [lastUndo] = this.#versions.undosIn(version);
    if (lastUndo === undefined || lastUndo.number <= version.number) return found;
    const own = new WriterSight(version);
    let left: number = undoLimits.versionsWithOriginals;
    for (const former of this.#versions.ofDocument(version, version.number)) {
      const removals = former.writes.filter(({ kind, path }) => kind === 'remove' && path.length > 0);
      const remover = removals.length > 0 && this.#isUndone(former) ? new WriterSight(former) : undefined;
      for (const { path } of removals) {
        const isMissed = remover !== undefined && own.hadMissed(remover, { kind: 'assign', path });
        // Only the last removal of a keypath has left it empty.
        const key = formatKeypath(path);
        if (!found.has(key)) found.set(key, isMissed ? nodeAt(remover.before, path) : undefined);
      }
      left -= 1;
      if (left === 0) break;
    }
    return found;
  }

  /** A redo is the undo of an undo. */
  #isUndone({ transaction }: DocumentVersion): boolean {
    let isUndone = false;
    for (let [undo] = this.#versions.undosOf(transaction); undo; [undo] = this.#versions.undosOf(undo))
      isUndone = !isUndone;
    return isUndone;
  }
}

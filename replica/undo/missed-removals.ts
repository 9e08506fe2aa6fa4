/**
 * Ann removes a field by mistake, and Bob overwrites its value without having seen that. Ann's undo restores
 * nothing, as Bob has replaced the value. So Bob's undo must restore it, although his write had found the field empty.
 */
import { undoLimits } from '../../common/limits/history.ts';
import { nodeAt } from '../crdt/node.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import type { DocumentVersion, Versions } from '../versions.ts';
import type { MaybeNode } from './restoration.ts';
import { WriterSight } from './writer-sight.ts';

const removalsOf = ({ writes }: DocumentVersion) =>
  writes.filter(({ kind, path }) => kind === 'remove' && path.length > 0);

export class MissedRemovals {
  /** The keypaths that were asked for, and whose removal may be too many versions back. */
  readonly uncertain = new Set<Path>();
  readonly #version: DocumentVersion;
  readonly #versions: Versions;
  #nodesByPath: ReadonlyMap<string, MaybeNode> | undefined;
  #mayBeOlder: (keypath: string) => boolean = () => false;

  constructor(version: DocumentVersion, versions: Versions) {
    this.#version = version;
    this.#versions = versions;
  }

  /** What a removal took that the version's writer had missed, and that has been undone since. */
  takenAt(path: Path): MaybeNode {
    this.#nodesByPath ??= this.#find();
    const keypath = formatKeypath(path);
    if (!this.#nodesByPath.has(keypath) && this.#mayBeOlder(keypath)) this.uncertain.add(path);
    return this.#nodesByPath.get(keypath);
  }

  #find(): ReadonlyMap<string, MaybeNode> {
    const version = this.#version;
    const found = new Map<string, MaybeNode>();
    const [lastUndo] = this.#versions.undosIn(version);
    if (lastUndo === undefined || lastUndo.number <= version.number) return found;
    const own = new WriterSight(version);
    let left: number = undoLimits.versionsWithOriginals;
    for (const former of this.#versions.ofDocument(version, version.number)) {
      const removals = removalsOf(former);
      const remover = removals.length > 0 && this.#isUndone(former) ? new WriterSight(former) : undefined;
      for (const { path } of removals) {
        const isMissed = remover !== undefined && own.hadMissed(remover, { kind: 'assign', path });
        // Only the last removal of a keypath has left it empty.
        const key = formatKeypath(path);
        if (!found.has(key)) found.set(key, isMissed ? nodeAt(remover.before, path) : undefined);
      }
      left -= 1;
      if (left > 0) continue;
      this.#mayBeOlder = this.#missedBefore(former, own);
      break;
    }
    return found;
  }

  /** The later undos lead to the removals that are older than a version. Too many undos leave all keypaths open. */
  #missedBefore(oldest: DocumentVersion, own: WriterSight): (keypath: string) => boolean {
    const keypaths = new Set<string>();
    let left: number = undoLimits.versionsWithOriginals;
    for (const { number, undoes = '' } of this.#versions.undosIn(oldest)) {
      if (number <= this.#version.number) break;
      if (left === 0) {
        if (own.wasBehind(new WriterSight(oldest))) return () => true;
        break;
      }
      left -= 1;
      const [first] = this.#versions.ofTransaction(undoes) ?? [];
      if (first === undefined || first.number >= oldest.number) continue;
      const [undone] = this.#versions.ofDocument(oldest, first.firstNumber + first.documents);
      if (undone?.transaction !== undoes || !this.#isUndone(undone)) continue;
      const remover = new WriterSight(undone);
      for (const { path } of removalsOf(undone))
        if (own.hadMissed(remover, { kind: 'assign', path })) keypaths.add(formatKeypath(path));
    }
    return (keypath) => keypaths.has(keypath);
  }

  /** A redo is the undo of an undo. */
  #isUndone({ transaction }: DocumentVersion): boolean {
    let isUndone = false;
    for (let [undo] = this.#versions.undosOf(transaction); undo; [undo] = this.#versions.undosOf(undo))
      isUndone = !isUndone;
    return isUndone;
  }
}

/** What the log has written to a document since one of its versions, by keypath. */
import { stampsInNode } from '../crdt/document.ts';
import type { DocumentNode } from '../crdt/document-node.ts';
import { nodeAt } from '../crdt/node.ts';
import { compareDots } from '../crdt/observed.ts';
import type { Write } from '../crdt/written-paths.ts';
import type { Steps } from '../environment/turns.ts';
import { isWhole } from '../erasure/tombstones.ts';
import type { Path } from '../values/keypath.ts';
import { completionAuthor, type DocumentVersion } from '../versions.ts';
import { type Descent, type Lineages, rootsInEffect } from './lineage.ts';
import type { ReorderedVersion } from './reordered-removal.ts';
import { countedBetween } from './restoration.ts';

interface LaterWrite extends Descent, Write {
  readonly number: number;
}

export const wholeDocument: readonly Write[] = [{ kind: 'assign', path: [] }];
const versionsAtOnce = 32;

export class LaterWrites {
  readonly #own: Descent;
  /** By keypath: the writes that replace its whole node, and all writes at it or below. */
  readonly #replacing = new Map<string, LaterWrite[]>();
  readonly #within = new Map<string, LaterWrite[]>();
  #inEffect: ReadonlySet<string> = new Set();
  /** The document as the log has it. */
  logged: DocumentNode | undefined;
  hasRefreshes = false;

  private constructor(own: Descent) {
    this.#own = own;
  }

  /**
   * H34. An undo that restored a keypath had found no write to it in effect since its transaction.
   * @param asked if only these keypaths matter, the versions between such a pair are not read
   */
  static *since(version: ReorderedVersion, lineages: Lineages, asked?: readonly Write[]): Steps<LaterWrites> {
    const writes = new LaterWrites(yield* lineages.descentOf(version));
    const members: Descent[] = [];
    let last = version;
    for (let [next] = lineages.versions.laterThan(last); next; [next] = lineages.versions.laterThan(last)) {
      const undo = asked && (yield* passingUndo(next, lineages, asked));
      last = undo ?? next;
      // H35. A completion is a part of its removal.
      if (last === undo || last.author === completionAuthor || version.includedUndos?.has(last.number)) continue;
      const descent = yield* lineages.descentOf(last);
      for (const { kind, path } of last.isOutlived ? withoutMissed(last, version) : writesOf(last))
        writes.#add({ kind, path, number: last.number, ...descent });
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
    const others = this.#at(path).filter(({ root }) => root !== this.#own.root);
    const roots = rootsInEffect(others);
    const replaces = (write: Write) => isReplacing(write) && write.path.length <= path.length;
    return others.some((write) => roots.has(write.root) && replaces(write));
  }

  /** Whether the document was removed. */
  get isRemoved(): boolean {
    return (this.#replacing.get('[]') ?? []).some(({ kind, root }) => kind === 'remove' && this.#inEffect.has(root));
  }

  #at(path: Path): readonly LaterWrite[] {
    const above = path.flatMap((_, depth) => this.#replacing.get(keyOf(path, depth)) ?? []);
    return [...above, ...(this.#within.get(keyOf(path)) ?? [])].sort((a, b) => a.number - b.number);
  }

  #add(write: LaterWrite): void {
    const append = (lists: Map<string, LaterWrite[]>, key: string) =>
      lists.get(key)?.push(write) ?? lists.set(key, [write]);
    if (isReplacing(write)) append(this.#replacing, keyOf(write.path));
    for (let depth = 0; depth <= write.path.length; depth++) append(this.#within, keyOf(write.path, depth));
  }
}

const keyOf = (path: Path, depth = path.length): string => JSON.stringify(path.slice(0, depth));
const isReplacing = ({ kind }: Write): boolean => kind === 'assign' || kind === 'remove';

/** The undo of a version, if both wrote the keypaths, or the whole document. */
function* passingUndo(
  version: DocumentVersion,
  lineages: Lineages,
  asked: readonly Write[],
): Steps<DocumentVersion | undefined> {
  const isUpdate = version.kind === 'updated';
  const undo = !isUpdate || reaches(version, asked) ? yield* lineages.onlyUndoOf(version) : undefined;
  return undo && (isUpdate ? reaches(undo, asked) : undo.kind !== 'updated') ? undo : undefined;
}

/** Whether an update replaced each keypath or, where an increment is asked for, at least counted there. */
export function reaches({ kind, writes }: DocumentVersion, asked: readonly Write[]): boolean {
  const keysOf = (some: readonly Write[]) => new Set(some.map(({ path }) => keyOf(path)));
  const [replaced, written] = [keysOf(writes.filter(isReplacing)), keysOf(writes)];
  const isReached = ({ kind, path }: Write) =>
    (kind === 'increment' && written.has(keyOf(path))) || path.some((_, depth) => replaced.has(keyOf(path, depth + 1)));
  return kind === 'updated' && asked.every(isReached);
}

/** H38. A removal that has left a version's entries had not seen it. Its completion takes what the undo restores. */
function withoutMissed(later: DocumentVersion, version: DocumentVersion): readonly Write[] {
  const dot = version.stateAfter()?.lastStamp;
  const left = later.stateAfter()?.root;
  return writesOf(later).filter(({ kind, path }) => {
    const node = kind === 'remove' && nodeAt(left, path);
    return !(node && dot && stampsInNode(node).some((stamp) => compareDots(stamp, dot) === 0));
  });
}

/** A refresh calls each change of a counter an assignment (S30). */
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

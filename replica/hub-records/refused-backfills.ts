/** M39. Makes the operations of a refused write anew, so that its backfills keep the stamps of their sources. */
import { type Backfill, type Backfilling, isEdit } from '../crdt/backfill.ts';
import type { Intent } from '../crdt/delta.ts';
import type { DocumentNode } from '../crdt/document-node.ts';
import { floorsOf } from '../crdt/floors.ts';
import { liveEntries, stampsAt } from '../crdt/live-entries.ts';
import { emptyNode, nodeAt } from '../crdt/node.ts';
import { isSameDot } from '../crdt/observed.ts';
import type { Stamp } from '../crdt/stamp.ts';
import { each, type Steps } from '../environment/turns.ts';
import { spokeOf } from '../names/spoke-names.ts';
import { storedRoot } from '../query/stored-document.ts';
import type { DocumentWriter } from '../transaction.ts';
import { formatKeypath, type Path } from '../values/keypath.ts';
import { equalValues } from '../values/value.ts';
import type { Written } from './refused-writes.ts';

type MaybeNode = DocumentNode | undefined;

/** The keypath and those above it, without the root. */
const namesAlong = (path: Path): readonly string[] => path.map((_, depth) => formatKeypath(path.slice(0, depth + 1)));

export function* redoRefused(writer: DocumentWriter, written: Written, spoke: string): Steps<void> {
  const { collection, id, operations } = written;
  const root = () => storedRoot(writer.stored(collection, id));
  const judged = new Map<Backfill, Backfill | undefined>();
  /** The sources that have not moved. The migration's removal would take their only copy. */
  const unmoved = new Set<string>();
  const skipped = new Set<string>();
  function judge(backfill: Backfill): Backfill | undefined {
    const isInSkipped = namesAlong(backfill.path).some((name) => skipped.has(name));
    const taken = isInSkipped ? undefined : backfillAtHub(root(), backfill, spoke);
    if (taken || backfill.kind === 'rewrite') return taken;
    skipped.add(formatKeypath(backfill.path));
    if (backfill.kind === 'move' || backfill.kind === 'add')
      for (const name of namesAlong(backfill.source.path)) unmoved.add(name);
    return undefined;
  }
  yield* each(operations, ({ backfill, ...intent }) => {
    if (backfill) {
      if (!judged.has(backfill)) judged.set(backfill, judge(backfill));
      const taken = judged.get(backfill);
      if (taken) writer.redo(collection, id, backfilling(root(), intent, taken));
    } else if (intent.kind !== 'remove' || !unmoved.delete(formatKeypath(intent.path))) {
      writer.redo(collection, id, intent);
    }
  });
}

/** Undefined if the source is gone, or if the backfill would replace an edit: the hub's transaction has seen all. */
function backfillAtHub(root: MaybeNode, backfill: Backfill, spoke: string): Backfill | undefined {
  const present = liveEntries(root, backfill.path).map(({ stamp }) => stamp);
  if (backfill.kind === 'fill') return present.every(({ isDefault }) => isDefault) ? backfill : undefined;
  const { path } = backfill.source;
  const stamps = stampsAt(nodeAt(root, path));
  // A source that was refused too has come back under a dot of the hub.
  const isRedone = ({ isEarlier, client }: Stamp) =>
    isEarlier && client === undefined && spokeOf(backfill.source.origin) === spoke;
  const source = stamps.find((stamp) => isSameDot(stamp, backfill.source)) ?? stamps.find(isRedone);
  if (source === undefined) return undefined;
  const isInPlace = equalValues(path, backfill.path);
  const isRival = (stamp: Stamp) => stamp.time > source.time || (!isInPlace && isEdit(stamp));
  if ((backfill.kind === 'copy' || backfill.kind === 'move') && present.some(isRival)) return undefined;
  return { ...backfill, source: { path, origin: source.origin, number: source.number } };
}

function backfilling(root: MaybeNode, intent: Intent, backfill: Backfill): Intent & Backfilling {
  if (intent.kind !== 'assign' && intent.kind !== 'remove') return { ...intent, backfill };
  const floors = floorsOf(nodeAt(root, intent.path) ?? emptyNode, intent.path, intent.kind === 'remove');
  return { ...intent, floors, observed: undefined, backfill };
}

/** The operations that give a node of a document its former content. */
import { compareCells, counterValue, emptyCounter } from '../crdt/counter.ts';
import type { DotName, Intent } from '../crdt/delta.ts';
import type { DocumentNode, FieldType } from '../crdt/document-node.ts';
import { floorsOf } from '../crdt/floors.ts';
import { Edit } from '../crdt/map.ts';
import { livenessOf, sameNode, shownType } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { forEachStamp } from '../crdt/seen-part.ts';
import { shownValue } from '../crdt/shown.ts';
import { sameStamp } from '../crdt/stamp.ts';
import { MixedNode, RegisterNode } from '../crdt/tree.ts';
import { DraftWriter, NarrowWriter } from '../crdt/writers.ts';
import type { Path } from '../values/keypath.ts';

export type MaybeNode = DocumentNode | undefined;

export const typeOf = (node: MaybeNode): FieldType | undefined => node && shownType(node);

const none: readonly never[] = [];

/** H23. What a counter has counted from one state to another. Undefined unless increments alone lead there. */
export function countedBetween(before: MaybeNode, after: MaybeNode): number | undefined {
  if (after?.counter === undefined || typeOf(after) !== 'COUNTER' || typeOf(before) === 'MAP') return undefined;
  const [former, { bases, cells }] = [before?.counter ?? emptyCounter, after.counter];
  // M21. The first increment of a number makes that number the base, as default data.
  if (typeOf(before) !== 'COUNTER')
    return bases.every(({ stamp }) => stamp.isDefault) ? counterValue({ ...emptyCounter, cells }) : undefined;
  const [base, formerBase] = [bases[0]?.stamp, former.bases[0]?.stamp];
  if (base && formerBase ? !sameStamp(base, formerBase) : base !== formerBase) return undefined;
  const isKept = former.cells.every((was) => {
    const cell = cells.find((one) => compareCells(one, was) === 0);
    return (
      cell?.upFloor === was.upFloor && cell.downFloor === was.downFloor && cell.up >= was.up && cell.down >= was.down
    );
  });
  return isKept ? counterValue({ ...emptyCounter, cells }) - counterValue({ ...former, bases: none }) : undefined;
}

/** The removal of the entries that a conflict has gained; undefined unless that leaves exactly the wanted node. */
export function withdrawal(path: Path, present: MaybeNode, wanted: MaybeNode): Intent | undefined {
  if (!(present instanceof MixedNode) || wanted === undefined) return undefined;
  const kept = dotsIn(wanted);
  const observed = dotsIn(present).filter((dot) => !isAmong(kept, dot));
  const edit = new Edit(new NarrowWriter(new DraftWriter('', 0, 0), (dot) => isAmong(observed, dot)));
  return sameNode(edit.dropNode(present), wanted) ? { observed, kind: 'remove', path, floors: none } : undefined;
}

/** H24. The operations name the dots that they drop, so their entries get the undo's earlier time (M29). */
export function replacement(path: Path, present: MaybeNode, wanted: MaybeNode): readonly Intent[] {
  if (present === undefined) return built(path, wanted, []);
  const observed = dotsIn(present);
  if (present instanceof RegisterNode && typeOf(wanted) === 'REGISTER') return built(path, wanted, [], observed);
  return built(path, wanted, [{ observed, kind: 'remove', path, floors: floorsOf(present, path, true) }]);
}

/** The presence of the root is as of now, so a document that comes back is the newest by `updatedAt`. */
export const mapPresence = (path: Path, isDefault = false): Intent =>
  path.length === 0 ? { kind: 'makeMap', path, isDefault } : { observed: none, kind: 'makeMap', path, isDefault };

function built(path: Path, node: MaybeNode, intents: Intent[], observed: readonly DotName[] = none): Intent[] {
  const type = typeOf(node);
  if (node === undefined || type === undefined) return intents;
  const isDefault = livenessOf(node) === 1;
  if (type === 'REGISTER') {
    intents.push({ observed, kind: 'assign', path, value: shownValue(node) ?? null, floors: none, isDefault });
  } else if (type === 'COUNTER') {
    intents.push({ observed, kind: 'makeCounter', path, base: Number(shownValue(node)), isDefault });
  } else {
    if (node.map?.hasPresence) intents.push(mapPresence(path, isDefault));
    for (const [key, child] of node.map ?? none) built([...path, key], child, intents);
  }
  return intents;
}

function dotsIn(node: DocumentNode): readonly DotName[] {
  const dots: DotName[] = [];
  forEachStamp(node, (stamp) => dots.push(stamp));
  return distinctDots(dots);
}

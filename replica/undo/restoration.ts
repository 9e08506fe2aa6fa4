/** The operations that give a node of a document its former content. */
import { minus } from '../../common/amounts.ts';
import { type Cell, type Counter, compareCells, counterValue, emptyCounter } from '../crdt/counter.ts';
import type { DotName, Intent, WireOperation } from '../crdt/delta.ts';
import type { DocumentNode, FieldType } from '../crdt/document-node.ts';
import { floorsOf } from '../crdt/floors.ts';
import { Edit } from '../crdt/map.ts';
import { livenessOf, sameNode, shownType } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { isSameOriginal } from '../crdt/originals.ts';
import { forEachStamp } from '../crdt/seen-part.ts';
import { shownValue } from '../crdt/shown.ts';
import { type Stamp, sameStamp } from '../crdt/stamp.ts';
import type { Totals } from '../crdt/totals.ts';
import { MixedNode, RegisterNode } from '../crdt/tree.ts';
import { DraftWriter, NarrowWriter } from '../crdt/writers.ts';
import type { Path } from '../values/keypath.ts';
import { originalOf } from './restored-stamps.ts';

export type MaybeNode = DocumentNode | undefined;

export interface Change {
  readonly path: Path;
  readonly wanted: MaybeNode;
  /** Set if the change takes back increments. */
  readonly by?: number | undefined;
  readonly intents: readonly Intent[];
}

export const registerStamps = (node: MaybeNode): readonly Stamp[] => node?.registers.map(({ stamp }) => stamp) ?? [];

export const typeOf = (node: MaybeNode): FieldType | undefined => node && shownType(node);

const none: readonly never[] = [];

/** What a counter has counted from one state to another. Undefined unless increments alone lead there. */
export function countedBetween(before: MaybeNode, after: MaybeNode): number | undefined {
  if (after?.counter === undefined || typeOf(after) !== 'COUNTER' || typeOf(before) === 'MAP') return undefined;
  const [former, { bases, cells }] = [before?.counter ?? emptyCounter, after.counter];
  // The first increment of a number makes that number the base, as default data.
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
  return isKept ? minus(counterValue({ ...emptyCounter, cells }), counterValue({ ...former, bases: none })) : undefined;
}

export const cellIn = (counter: Counter | undefined, cell: Cell): Cell | undefined =>
  counter?.cells.find((one) => compareCells(one, cell) === 0);

export type Growth = Totals & { readonly cell: Cell };

/** What one transaction has added to the cell of its origin. */
export function growth(before: MaybeNode, after: MaybeNode): Growth | undefined {
  for (const cell of after?.counter?.cells ?? []) {
    const { up = cell.upFloor, down = cell.downFloor } = cellIn(before?.counter, cell) ?? {};
    if (cell.up > up || cell.down > down) return { cell, up: minus(cell.up, up), down: minus(cell.down, down) };
  }
  return undefined;
}

/** Whether no reset has raised a floor over what one transaction has counted. */
export function isUnreset(before: MaybeNode, after: MaybeNode, present: MaybeNode): boolean {
  const grown = typeOf(present) === 'COUNTER' ? growth(before, after) : undefined;
  const now = grown && cellIn(present?.counter, grown.cell);
  if (!grown || !now) return false;
  return minus(grown.cell.up, now.upFloor) >= grown.up && minus(grown.cell.down, now.downFloor) >= grown.down;
}

/** The removal of the entries that a conflict has gained; undefined unless that leaves exactly the wanted node. */
export function withdrawal(path: Path, present: MaybeNode, wanted: MaybeNode): Intent | undefined {
  if (!(present instanceof MixedNode) || wanted === undefined) return undefined;
  const kept = dotsIn(wanted);
  const observed = dotsIn(present).filter((dot) => !isAmong(kept, dot));
  const edit = new Edit(new NarrowWriter(new DraftWriter('', 0, 0), (dot) => isAmong(observed, dot)));
  return sameNode(edit.dropNode(present), wanted) ? { observed, kind: 'remove', path, floors: none } : undefined;
}

/** H24. The operations name the dots that they drop, so their entries get the times of their originals (M29). */
export function replacement(path: Path, present: MaybeNode, wanted: MaybeNode): readonly Intent[] {
  if (present === undefined) return built(path, wanted, []);
  if (present instanceof RegisterNode && typeOf(wanted) === 'REGISTER') return built(path, wanted, [], dotsIn(present));
  return built(path, wanted, [removalOf(path, present)]);
}

/** Drops exactly the entries and increments that a node has. */
export const removalOf = (path: Path, node: DocumentNode): Intent & WireOperation => ({
  observed: dotsIn(node),
  kind: 'remove',
  path,
  floors: floorsOf(node, path, true),
});

/** The presence of the root is as of now, so a document that comes back is the newest by `updatedAt`. */
export function mapPresence(path: Path, wanted: DocumentNode, isDefault = false): Intent {
  const original = originalOf(shownStamps(wanted));
  return { original, observed: path.length === 0 ? undefined : none, kind: 'makeMap', path, isDefault };
}

/** H24. Gives a map or a counter that stays the presence that it would have without the transaction and its undo. */
export function formerPresence(path: Path, before: MaybeNode, after: MaybeNode, present: MaybeNode): readonly Intent[] {
  const originalIn = (node: MaybeNode) => originalOf(shownStamps(node));
  const shown = originalIn(present);
  const original =
    shownStamps(before).length > 0 && isSameOriginal(originalIn(after), shown) ? originalIn(before) : shown;
  const common = { original, path, isDefault: false };
  // The opposite increment has left only its own presence.
  if (typeOf(present) === 'COUNTER') return [{ observed: none, kind: 'makeCounter', base: undefined, ...common }];
  return isSameOriginal(original, shown)
    ? none
    : [{ observed: distinctDots(shownStamps(present)), kind: 'makeMap', ...common }];
}

function shownStamps(node: MaybeNode): readonly Stamp[] {
  const type = typeOf(node);
  if (type === 'REGISTER') return node?.registers.slice(0, 1).map(({ stamp }) => stamp) ?? none;
  return (type === 'MAP' ? node?.map : node?.counter)?.presence ?? none;
}

function built(path: Path, node: MaybeNode, intents: Intent[], observed: readonly DotName[] = none): Intent[] {
  const type = typeOf(node);
  if (node === undefined || type === undefined) return intents;
  const isDefault = livenessOf(node) === 1;
  const original = originalOf(shownStamps(node));
  if (type === 'REGISTER') {
    intents.push({
      original,
      observed,
      kind: 'assign',
      path,
      value: shownValue(node) ?? null,
      floors: none,
      isDefault,
    });
  } else if (type === 'COUNTER') {
    intents.push({ original, observed, kind: 'makeCounter', path, base: Number(shownValue(node)), isDefault });
  } else {
    if (node.map?.hasPresence) intents.push(mapPresence(path, node, isDefault));
    for (const [key, child] of node.map ?? none) built([...path, key], child, intents);
  }
  return intents;
}

function dotsIn(node: DocumentNode): readonly DotName[] {
  const dots: DotName[] = [];
  forEachStamp(node, (stamp) => dots.push(stamp));
  return distinctDots(dots);
}

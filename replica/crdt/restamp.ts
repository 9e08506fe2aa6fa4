/**
 * Gives the dots of a document other positions in a log, as a spoke must for the states of its hub (S12). Nothing else
 * about them changes.
 */
import type { Cell } from './counter.ts';
import type { DocumentNode, DocumentState } from './document-node.ts';
import { MapNode } from './map-node.ts';
import { livenessOf, nodeOf } from './node.ts';
import { type Entry, makeStamp, type Stamp } from './stamp.ts';
import type { Dot } from './version.ts';

export type Place = Pick<Dot, 'log' | 'position'>;

export const nowhere: Place = { log: undefined, position: 0 };

/** @param touchedAt the place of the last touch */
export function restamp(state: DocumentState, placeOf: (dot: Dot) => Place, touchedAt: Place): DocumentState {
  // Neighbouring entries mostly share their stamp.
  let [former, moved]: (Stamp | undefined)[] = [];
  const move = (stamp: Stamp) => {
    if (moved === undefined || stamp !== former) [former, moved] = [stamp, movedTo(stamp, placeOf(stamp))];
    return moved;
  };
  const root = movedMap(state.root.map ?? MapNode.empty(state.lastStamp, []), move);
  const last = movedTo(state.lastStamp, touchedAt);
  root.setLastWriter(root.entryOf(last) ?? last);
  return root;
}

/** The same in every site that has the same writes. */
export const withoutPlaces = (state: DocumentState): DocumentState => restamp(state, () => nowhere, nowhere);

type Move = (stamp: Stamp) => Stamp;

const movedTo = (stamp: Stamp, { log, position }: Place): Stamp =>
  makeStamp(log, position, stamp.origin, stamp.number, stamp.time, stamp.isDefault, stamp);

function movedMap(map: MapNode, move: Move): MapNode {
  const presence = map.presence.map(move);
  const moved = MapNode.empty(presence[0] ?? move(map), presence);
  map.forEach(
    (key, child) => {
      const node = movedNode(child, move);
      if (node) moved.setChild(key, node, 0, livenessOf(node));
    },
    (key, value, stamp) => moved.setRegister(key, move(stamp), value),
  );
  moved.compact();
  return moved;
}

function movedNode({ registers, map, counter }: DocumentNode, move: Move): DocumentNode | undefined {
  const entry = <Content>({ stamp, value }: Entry<Content>) => ({ stamp: move(stamp), value });
  return nodeOf(
    registers.map(entry),
    map && movedMap(map, move),
    counter && {
      presence: counter.presence.map(move),
      bases: counter.bases.map(entry),
      cells: counter.cells.map((cell) => movedCell(cell, move)),
    },
  );
}

function movedCell(cell: Cell, move: Move): Cell {
  const { voided } = cell;
  if (voided === undefined) return cell;
  return { ...cell, voided: { ...voided, resets: voided.resets.map((one) => ({ ...one, stamp: move(one.stamp) })) } };
}

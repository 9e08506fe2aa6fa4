/** Takes a transaction's entries out of a node, and leaves the entries of concurrent writes: its rivals. */
import { minus } from '../../common/amounts.ts';
import { counterValue } from '../crdt/counter.ts';
import type { Intent } from '../crdt/delta.ts';
import { stampsInNode } from '../crdt/document.ts';
import { floorsOf } from '../crdt/floors.ts';
import { counterIsLive, mapIsLive } from '../crdt/node.ts';
import { distinctDots, isAmong } from '../crdt/observed.ts';
import { shownValue } from '../crdt/shown.ts';
import type { Entry, Stamp } from '../crdt/stamp.ts';
import { RegisterNode } from '../crdt/tree.ts';
import { nameOf } from '../names/event-id.ts';
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { type Change, type MaybeNode, registerStamps, replacement, typeOf } from './restoration.ts';
import { originalOf } from './restored-stamps.ts';

/** The nodes at one keypath before the undone transaction, after it, and now. */
export interface Nodes {
  readonly before: MaybeNode;
  readonly after: MaybeNode;
  readonly present: MaybeNode;
}

export const stampsIn = (node: MaybeNode): readonly Stamp[] => (node ? stampsInNode(node) : []);

/** Makes a test of whether a node has an entry. A restored entry stands for its original (H24). */
export function isEntryOf(node: MaybeNode): (stamp: Stamp) => boolean {
  const namesOf = (stamp: Stamp) => [nameOf(stamp), JSON.stringify(originalOf([stamp]))];
  const names = new Set(stampsIn(node).flatMap(namesOf));
  return (stamp) => namesOf(stamp).some((name) => names.has(name));
}

/** Whether a node has concurrent values, equal or not. */
export function isDisputed(node: MaybeNode): boolean {
  if (node === undefined) return false;
  const counters = counterIsLive(node.counter) ? Math.max(1, node.counter.bases.length) : 0;
  return node.registers.length + Number(mapIsLive(node.map)) + counters > 1;
}

/** The transaction's values that the node still has. Whoever has written the node since had not seen these. */
export function survivors({ before, after, present }: Nodes): readonly Stamp[] {
  const isFormer = isEntryOf(before);
  const isLeft = isEntryOf(after);
  const isOwn = (stamp: Stamp) => isLeft(stamp) && !isFormer(stamp);
  const hasNewRival = !stampsIn(present).every(isLeft);
  // Without a new rival, a former map or counter can come back as a whole.
  if (!hasNewRival && (typeOf(before) ?? 'REGISTER') !== 'REGISTER') return [];
  const registers = registerStamps(present).filter(isOwn);
  if (registers.length > 0 || !hasNewRival || !isDisputed(present)) return registers;
  const inMap = stampsIn(present?.map);
  if (inMap.length > 0) return inMap.every(isOwn) ? inMap : [];
  return (present?.counter?.bases ?? []).map(({ stamp }) => stamp).filter(isOwn);
}

/** Whether the transaction only took values out of a conflict, and the others are still there. */
export function hasThinned({ before, after, present }: Nodes): boolean {
  if (typeOf(before) !== 'REGISTER' || typeOf(after) !== 'REGISTER') return false;
  return stampsIn(after).every(isEntryOf(before)) && stampsIn(after).every(isEntryOf(present));
}

/** The registers that the transaction dropped, and that are still gone. Latest first. */
export function replacedValues({ before, after, present }: Nodes): readonly Entry<Value>[] {
  const isLeft = isEntryOf(after);
  const isBack = isEntryOf(present);
  return before?.registers.filter(({ stamp }) => !isLeft(stamp) && !isBack(stamp)) ?? [];
}

/** Drops some entries, and puts the first of the returning values beside the rest. */
export function exchange(
  path: Path,
  present: MaybeNode,
  going: readonly Stamp[],
  [returning, second]: readonly Entry<Value>[],
): Change {
  const observed = distinctDots(going);
  const takesMap = present?.map && stampsIn(present.map).every((stamp) => isAmong(observed, stamp));
  const floors = takesMap ? floorsOf(present, path, false) : [];
  const intents: Intent[] = observed.length > 0 ? [{ observed, kind: 'remove', path, floors }] : [];
  const node = returning && new RegisterNode(returning.stamp, returning.value);
  return { path, wanted: second && node, intents: [...intents, ...replacement(path, undefined, node)] };
}

/** Gives a counter that the transaction had reset its former number, and keeps what others have counted since. */
export function recount(path: Path, { before, after, present }: Nodes): Change | undefined {
  const former = (before && shownValue(before)) ?? 0;
  if (typeof former !== 'number' || typeOf(present) !== 'COUNTER') return undefined;
  const bases = present?.counter?.bases ?? [];
  const isLeft = isEntryOf(after);
  if (!bases.every(({ stamp }) => stamp.isDefault || isLeft(stamp))) return undefined;
  const base = after?.counter ? minus(former, counterValue({ ...after.counter, bases: [] })) : former;
  const observed = distinctDots(bases.map(({ stamp }) => stamp));
  const original = originalOf(stampsIn(before));
  const intent: Intent = { original, observed, kind: 'makeCounter', path, base, isDefault: false };
  return { path, wanted: undefined, by: base - (bases[0]?.value ?? 0), intents: [intent] };
}

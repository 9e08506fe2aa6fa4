/**
 * Another history decides conditional transactions anew (C11). One that was void stays so, because its client was
 * refused, or another has taken its place. One that took effect may be void now, and is reported as lost.
 */
import type { Delta } from '../../crdt/delta.ts';
import { documentExists, stampsInNode } from '../../crdt/document.ts';
import type { LogId, Origin } from '../../crdt/version.ts';
import { mayBeOf } from '../../history/closed-logs.ts';
import type { KeptTransaction } from '../../history/kept-entries.ts';
import { deltasOf } from '../../log/entry.ts';
import type { DocumentKey, LogEntry } from '../../log/log.ts';
import { DocumentMap } from '../../state/prefix/document-map.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { wasVoid } from '../../state/prefix/rulings.ts';

const nameOf = ({ origin, number }: Pick<Delta, 'origin' | 'number'>): string => `${origin} ${number}`;

/** Takes the effects out of those that were void. Their numbers are still needed. */
export function withoutVoid(lacking: readonly KeptTransaction[], former: Prefix): readonly KeptTransaction[] {
  const rulings = rulingsOn(
    lacking.flatMap(({ delta }) => (delta.conditions ? [delta] : [])),
    former,
  );
  return lacking.map((kept) => {
    const { origin, number, context, time } = kept.delta;
    return rulings.get(nameOf(kept.delta))
      ? { ...kept, delta: { origin, number, context, time, operations: [] } }
      : kept;
  });
}

/** The transactions that counted in the former prefix, and are void in the loaded one. */
export function voidedSince(former: Prefix, loaded: Prefix): readonly Delta[] {
  const highest = new Map<Origin, number>();
  for (const { origin, lastNumber } of former.kept) highest.set(origin, Math.max(lastNumber, highest.get(origin) ?? 0));
  const voided: Delta[] = [];
  for (const entry of loaded.kept) {
    if (entry.firstNumber > (highest.get(entry.origin) ?? 0)) continue;
    const rulings = Array.from({ length: entry.count }, (_, index) => isVoidIn(loaded, entry, index));
    if (rulings.includes(true)) voided.push(...deltasOf(entry).filter((_, index) => rulings[index]));
  }
  const all = [...withoutTrace(decidedInSnapshot(former, loaded), former, loaded), ...voided];
  const before = rulingsOn(all, former);
  return all.filter((delta) => before.get(nameOf(delta)) === false);
}

/** The conditional transactions of the former history that another log took again before the loaded entries begin. */
function decidedInSnapshot(former: Prefix, loaded: Prefix): readonly Delta[] {
  const inSnapshot = new Map(loaded.origins);
  for (const { origin, firstNumber } of loaded.kept)
    inSnapshot.set(origin, Math.min(firstNumber - 1, inSnapshot.get(origin) ?? 0));
  const branched = new Set<LogId>();
  const decided: Delta[] = [];
  for (const entry of former.kept) {
    const { log, last, mark, origin } = entry;
    if (log === loaded.head.log) continue;
    if (log !== former.head.log && !mayBeOf(former.closedLogs, log, last, mark)) continue;
    if (!branched.has(log) && mayBeOf(loaded.closedLogs, log, last, mark)) continue;
    branched.add(log);
    for (const delta of deltasOf(entry))
      if (delta.conditions && delta.number <= (inSnapshot.get(origin) ?? 0)) decided.push(delta);
  }
  return decided;
}

/**
 * A snapshot has rulings by position, but not the positions of transactions, so only the documents can tell. A
 * transaction that counted and was wholly overwritten looks like a void one: a needless report is better than none.
 */
function withoutTrace(deltas: readonly Delta[], former: Prefix, loaded: Prefix): readonly Delta[] {
  const writers = new DocumentMap<ReadonlySet<string>>();
  const writersOf = ({ collection, id }: DocumentKey) => {
    const known = writers.get(collection, id);
    if (known) return known;
    const state = loaded.state(collection, id);
    const names = new Set(state ? Array.from(stampsInNode(state.root), nameOf) : []);
    writers.set(collection, id, names);
    return names;
  };
  const existsInEither = ({ collection, id }: DocumentKey) =>
    [former, loaded].some((prefix) => documentExists(prefix.state(collection, id)));
  return deltas.filter(
    (delta) =>
      delta.operations.some(existsInEither) && !delta.operations.some((key) => writersOf(key).has(nameOf(delta))),
  );
}

/** By name, whether they were void when this replica last applied them. */
function rulingsOn(deltas: readonly Delta[], prefix: Prefix): ReadonlyMap<string, boolean> {
  const lowest = new Map<Origin, number>();
  for (const { origin, number } of deltas) lowest.set(origin, Math.min(number, lowest.get(origin) ?? number));
  const rulings = new Map<string, boolean>();
  for (const entry of prefix.kept) {
    if (entry.lastNumber < (lowest.get(entry.origin) ?? Number.POSITIVE_INFINITY)) continue;
    for (const [index, delta] of deltasOf(entry).entries())
      rulings.set(nameOf(delta), delta.conditions === undefined || isVoidIn(prefix, entry, index));
  }
  return rulings;
}

const isVoidIn = (prefix: Prefix, { log, first }: LogEntry, index: number): boolean =>
  wasVoid(prefix, log, first + index) === true;

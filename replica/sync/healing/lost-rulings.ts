/**
 * C11. Another history decides conditional transactions anew. One that was void stays so, because its client was
 * refused, or another has taken its place. One that counted may be void now, and is reported.
 */
import type { Delta } from '../../crdt/delta.ts';
import type { Origin } from '../../crdt/version.ts';
import type { KeptTransaction } from '../../history/kept-entries.ts';
import { deltasOf } from '../../log/entry.ts';
import type { LogEntry } from '../../log/log.ts';
import type { Prefix } from '../../state/prefix/prefix.ts';
import { wasVoid } from '../../state/prefix/rulings.ts';

const nameOf = ({ origin, number }: Delta): string => `${origin} ${number}`;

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
  const before = rulingsOn(voided, former);
  return voided.filter((delta) => before.get(nameOf(delta)) === false);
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

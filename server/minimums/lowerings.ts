/** Finds the counters with a minimum that the writes to a document may lower, at any place in the log. */

import { sumOfAmounts } from '../../common/amounts.ts';
import { PreconditionFailedError } from '../../common/errors.ts';
import { anyKey, type DefinedMinimum, pathsOf } from '../../definitions/counter-minimums.ts';
import type { DraftedDocument } from '../../replica/counter-guard.ts';
import { countAt } from '../../replica/crdt/counter-conditions.ts';
import type { Minimum, WireOperation } from '../../replica/crdt/delta.ts';
import { valueAt } from '../../replica/crdt/document.ts';
import { amountOf } from '../../replica/crdt/totals.ts';
import { formatKeypath, isWithin, type Path } from '../../replica/values/keypath.ts';

export interface Lowering extends Minimum {
  /** As the typed API calls the counter. */
  readonly name: string;
  /** That of the definition. `min` is lower for a counter that is below it already. */
  readonly definedMin: number;
  /** What its decrements take. Undefined for a write that sets or resets it, whose effect depends on other writes. */
  readonly amount: number | undefined;
}

/** The effect of a transaction on one counter. */
interface Effect {
  readonly path: Path;
  /** Its increments and decrements. */
  readonly amounts: number[];
  isReplaced: boolean;
}

export const loweringsIn = (document: DraftedDocument, minimums: readonly DefinedMinimum[]): readonly Lowering[] =>
  minimums.flatMap((minimum) =>
    effectsOn(document, minimum).flatMap((effect) => loweringBy(effect, document, minimum)),
  );

/** @throws {PreconditionFailedError} */
export function checkLowerings(document: DraftedDocument, lowerings: readonly Lowering[]): void {
  const { after } = document;
  const broken = after && lowerings.find(({ path, min }) => countAt(after.state, path) < min);
  if (broken) throw belowMinimum(document, broken);
}

/** It does not tell the counter's value, which the user may not be allowed to read. */
export function belowMinimum({ collection, id }: DraftedDocument, lowering: Lowering): PreconditionFailedError {
  const { name, definedMin, amount } = lowering;
  const remedy =
    amount === undefined
      ? `read it again, and leave at least ${definedMin} in ${name}`
      : `${name} does not have ${amount} to spare, so take less, or add to it first`;
  return new PreconditionFailedError(
    collection,
    id,
    `would get its field ${name} below the min of ${definedMin}`,
    remedy,
  );
}

function effectsOn(document: DraftedDocument, { pattern, min }: DefinedMinimum): readonly Effect[] {
  const effects = new Map<string, Effect>();
  const effectAt = (path: Path): Effect => {
    const key = formatKeypath(path);
    const effect = effects.get(key) ?? { path, amounts: [], isReplaced: false };
    effects.set(key, effect);
    return effect;
  };
  // A new document without a value has 0, which may be too little.
  if (document.before === undefined && min > 0)
    for (const path of countersIn(document, pattern)) effectAt(path).isReplaced = true;
  for (const operation of document.operations) {
    if (!concerns(operation, pattern)) continue;
    const below = [...operation.path.slice(0, pattern.length), ...pattern.slice(operation.path.length)];
    const isCount = operation.kind === 'increment' && operation.path.length === pattern.length;
    for (const path of countersIn(document, below)) {
      if (isCount) effectAt(path).amounts.push(amountOf(operation));
      else if (!isHarmless(operation, path, document)) effectAt(path).isReplaced = true;
    }
  }
  return [...effects.values()];
}

/** Whether an operation is at such a counter, above it or below it. */
const concerns = ({ path }: WireOperation, pattern: DefinedMinimum['pattern']): boolean =>
  pattern.every((step, depth) => depth >= path.length || step === anyKey || step === path[depth]);

/** The keypaths of a pattern in the document before or after the transaction. */
function countersIn({ before, after }: DraftedDocument, pattern: DefinedMinimum['pattern']): readonly Path[] {
  const paths = [before, after].flatMap((one) => pathsOf(pattern, (path) => shownIn(one, path)));
  return [...new Map(paths.map((path) => [formatKeypath(path), path])).values()];
}

/** Making a map above a counter drops nothing of it, unless an object that was stored whole had the number. */
function isHarmless(operation: WireOperation, counter: Path, { before, after }: DraftedDocument): boolean {
  if (operation.kind !== 'makeMap' || isWithin(operation.path, counter)) return false;
  return shownIn(before, counter) === undefined || shownIn(after, counter) !== undefined;
}

const shownIn = (document: DraftedDocument['before'], path: Path) => document && valueAt(document.state, path);

function loweringBy(effect: Effect, document: DraftedDocument, minimum: DefinedMinimum): readonly Lowering[] {
  const { path, amounts, isReplaced } = effect;
  const sum = sumOfAmounts(amounts);
  if (!isReplaced && sum >= 0) return [];
  const names = path.map((key, depth) => (minimum.pattern[depth] === anyKey ? key : String(minimum.names[depth])));
  const min = leastAllowed(path, document, minimum);
  return [{ path, name: formatKeypath(names), definedMin: minimum.min, min, amount: isReplaced ? undefined : -sum }];
}

function leastAllowed(path: Path, { before, after, isRemoved }: DraftedDocument, { pattern, min }: DefinedMinimum) {
  const key = path.slice(0, pattern.lastIndexOf(anyKey) + 1);
  const isKeyRemoved = key.length > 0 && shownIn(after, key) === undefined;
  // A removal may take away the whole counter, but must leave no debt.
  const least = isRemoved || isKeyRemoved ? Math.min(min, 0) : min;
  // A counter that was too low before it got its minimum may stay so.
  return before === undefined ? least : Math.min(least, countAt(before.state, path));
}

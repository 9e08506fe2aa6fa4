/** Notes which collections a custom mutation reads and writes, for `doctor`. No rule depends on this. */
import type { GuardedTransaction } from '../../access/guarded-transaction.ts';
import { negation, unsettled } from '../../access/judgement.ts';
import { plainFilter } from '../../access/rule-filter.ts';
import { both } from '../../access/sight.ts';
import { type Filter, ifSettled } from '../../replica/query/filters/filter.ts';
import { implies, type Knowledge } from '../../replica/query/filters/implication.ts';
import type { Context } from '../context.ts';
import type { writerIn } from './resolver-writer.ts';

type WriteTools = Pick<ReturnType<typeof writerIn>, 'upsert' | 'update' | 'remove'>;

/** The tools accept only defined collections, so these sets of their names stay small. */
export interface Footprint {
  /** With the caller's rights. */
  readonly written: Set<string>;
  /** What was read there must hold at the commit. */
  readonly checked: Set<string>;
  /** The caller's rules may have hidden matches from a checked query. */
  readonly partlySeen: Set<string>;
}

/** `asAdmin` has another transaction, so its reads and writes are not noted. */
const footprints = new WeakMap<GuardedTransaction, Footprint>();

/** A custom mutation begins. */
export function recordIn(footprint: Footprint, { transaction }: Context): void {
  if (transaction) footprints.set(transaction, footprint);
}

/** Call it when a request is made, because another mutation has begun by the time that the request runs again. */
export const footprintOf = ({ transaction }: Context): Footprint | undefined =>
  transaction && footprints.get(transaction);

export function notingWrites<Tools extends WriteTools>(tools: Tools, footprint: Footprint | undefined): Tools {
  const noting =
    <Rest extends readonly unknown[], Result>(write: (collection: string, ...rest: Rest) => Result) =>
    (collection: string, ...rest: Rest): Result => {
      const result = write(collection, ...rest);
      footprint?.written.add(collection);
      return result;
    };
  return { ...tools, upsert: noting(tools.upsert), update: noting(tools.update), remove: noting(tools.remove) };
}

const knowledge: Knowledge = {
  hasAll: () => false,
  passes: (filter, value) => (filter.kind === 'passes' ? filter.test(value) : undefined),
};

/** Rules also hide what a merge has left unsettled, which is rare and no fault of the query. */
const settled = plainFilter(negation(unsettled));

/** @param asked the query's own filter @param visible the same, together with the caller's rules */
export function noteQuery(
  { checked, partlySeen }: Footprint,
  collection: string,
  asked: Filter | undefined,
  visible: Filter | undefined,
): void {
  checked.add(collection);
  if (visible === undefined || visible === asked || partlySeen.has(collection)) return;
  if (!implies(both(settled, ifSettled(asked)), [ifSettled(visible) ?? visible], knowledge)) partlySeen.add(collection);
}

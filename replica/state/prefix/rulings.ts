/**
 * C5. The positions of conditional transactions that were void. The log cannot say it, and a condition can only be
 * tested at its position. So the prefix keeps the rulings as documents, which tables and snapshots store like others.
 *
 * A document has one bit for each position of a range. The ranges go round a fixed number of ids, so the newest
 * rulings replace the oldest.
 */
import { transactionLimits } from '../../../common/limits/transactions.ts';
import type { WireOperation } from '../../crdt/delta.ts';
import { applyOperations, valueAt } from '../../crdt/document.ts';
import type { DocumentState } from '../../crdt/document-node.ts';
import type { Head, LogId, Position, Writer } from '../../crdt/version.ts';
import type { DocumentKey } from '../../log/log.ts';
import type { States } from './states.ts';

const collection = '__void';

export const isRuling = (key: DocumentKey): boolean => key.collection === collection;

const { positions, documents } = transactionLimits.rulings;

/** A ruling is known for at least so many positions after its own. */
export const rulingReach = positions * (documents - 1);

const rangeOf = (position: Position): number => Math.floor(position / positions);
const bitOf = (position: Position): bigint => 1n << BigInt(position % positions);

/** The document that has the ruling of a position. */
export function rulingKey(log: LogId, position: Position): DocumentKey {
  // Each log begins elsewhere, so it seldom replaces the last rulings of the log from which it grew.
  let first = 0;
  for (const letter of log) first = (first * 31 + letter.charCodeAt(0)) % documents;
  return { collection, id: String((first + rangeOf(position)) % documents) };
}

/** @returns undefined if a later range has taken the document */
function bitsIn(state: DocumentState | undefined, log: LogId, position: Position): bigint | undefined {
  if (state === undefined || valueAt(state, ['log']) !== log) return 0n;
  const range = Number(valueAt(state, ['range']));
  if (range !== rangeOf(position)) return range < rangeOf(position) ? 0n : undefined;
  return BigInt(`0x${valueAt(state, ['bits'])}`);
}

/**
 * Whether the conditional transaction at a position was void; undefined if that is not known any more.
 * @param states of a prefix of that log
 */
export function wasVoid(states: Pick<States, 'state'>, log: LogId, position: Position): boolean | undefined {
  const bits = bitsIn(states.state(collection, rulingKey(log, position).id), log, position);
  return bits === undefined ? undefined : (bits & bitOf(position)) !== 0n;
}

/**
 * Notes a void transaction.
 * @param state of the position's document
 * @returns the same state if it has the ruling, as during a load
 */
export function withVoid(state: DocumentState | undefined, log: LogId, position: Position, writer: Writer) {
  const bits = bitsIn(state, log, position);
  if (bits === undefined || (bits & bitOf(position)) !== 0n) return state;
  const fields = { log, range: rangeOf(position), bits: (bits | bitOf(position)).toString(16) };
  const operations: WireOperation[] = [{ kind: 'makeMap', path: [], isDefault: false }];
  for (const [key, value] of Object.entries(fields))
    operations.push({ kind: 'assign', path: [key], value, floors: [], isDefault: false });
  return applyOperations(undefined, operations, writer);
}

/** The documents with the rulings after one position, and up to another. */
export function rulingsBetween(states: Pick<States, 'state'>, after: Position, { log, position: upTo }: Head) {
  const records: (DocumentKey & { readonly state: DocumentState })[] = [];
  for (let first = after + 1; first <= upTo; first = (rangeOf(first) + 1) * positions) {
    const { id } = rulingKey(log, first);
    const state = states.state(collection, id);
    if (state !== undefined) records.push({ collection, id, state });
  }
  return records;
}

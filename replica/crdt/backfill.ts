/**
 * M39. A backfill writes what a migration has computed. It is nobody's edit: its entries get the stamp of their source,
 * so each write covers them exactly if it had seen that source.
 */
import type { Path } from '../values/keypath.ts';
import type { Value } from '../values/value.ts';
import { isRestored } from './originals.ts';
import { makeStamp, Stamp } from './stamp.ts';
import type { Dot } from './version.ts';

/** Names an entry of the same document. */
export interface Source extends Pick<Dot, 'origin' | 'number'> {
  readonly path: Path;
}

/** The consecutive operations that write one node share this object, and count together or not at all. */
export type Backfill = { readonly path: Path } & (
  | { readonly kind: 'fill' }
  // Gives one register another value, and leaves its siblings.
  | { readonly kind: 'rewrite'; readonly source: Source; readonly former: Value }
  // The source of a copy stays, and the others go. An addition leaves the entries that the node has.
  | { readonly kind: 'copy' | 'move' | 'add'; readonly source: Source }
);

export interface Backfilling {
  readonly path: Path;
  readonly backfill?: Backfill | undefined;
}

const isBackfill = ({ backfill }: Backfilling): boolean => backfill !== undefined;

export const hasBackfills = ({ operations }: { readonly operations: readonly Backfilling[] }): boolean =>
  operations.some(isBackfill);

/** Takes the place of the last digit of the client's hash, so documents keep their format. */
const derivedSign = '+';
const copiedSign = '=';
const noClient = '0'.repeat(16);

/** Whether a migration has computed an entry from a field that it has left in place. */
export const isCopy = ({ client }: Stamp): boolean => client?.endsWith(copiedSign) ?? false;

/** Whether a migration has computed an entry from another node, or from nothing. */
export const isDerived = (stamp: Stamp): boolean => stamp.client?.endsWith(derivedSign) || isCopy(stamp);

/** Whether a migration has computed an entry from a node that it has removed or changed. */
export const isMoved = (stamp: Stamp): boolean => !stamp.isDefault && isDerived(stamp) && !isCopy(stamp);

/** Whether somebody wrote an entry into its field, in whatever spelling. */
export const isEdit = (stamp: Stamp): boolean => !stamp.isDefault && !isDerived(stamp);

/**
 * Whether an entry is a fill: a migration's result that has no source. It is default data, with the mark of a derived
 * entry.
 */
export const isFill = (dot: Pick<Dot, 'origin'>): boolean => dot instanceof Stamp && dot.isDefault && isDerived(dot);

/** The mark of a restored entry has no room for the sign. */
export function derivedFrom(stamp: Stamp, kind?: Backfill['kind']): Stamp {
  if (isRestored(stamp)) return stamp;
  const { log, position, origin, number, time, isDefault, client = noClient, isEarlier } = stamp;
  const signed = client.slice(0, -1) + (kind === 'copy' ? copiedSign : derivedSign);
  return makeStamp(log, position, origin, number, time, isDefault, { client: signed, isEarlier });
}

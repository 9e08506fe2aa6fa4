import type { Path } from '../values/keypath.ts';
import type { DotName } from './delta.ts';
import type { DocumentState } from './document-node.ts';
import type { Stamp } from './stamp.ts';

/** A member that `migrate` has moved within the transaction that wrote it. */
export interface Arrival extends DotName {
  readonly path: Path;
}

/** What a client had seen of one document. */
export interface Sight {
  /** True if that is the whole document, as far as this is known without a look at its entries. */
  readonly isWhole: boolean;
  /** Whether the client had seen an entry, or has written it. */
  has(stamp: Stamp): boolean;
  /**
   * Whether a write counts as unseen at this keypath, although `has` has recognized it by its values at other keypaths.
   */
  readonly isUnseenAt?: ((stamp: Stamp, path: Path) => boolean) | undefined;
  /** Whether the original of a restored entry was not found, so that `has` may wrongly return false (H24). */
  isInDoubt?(stamp: Stamp): boolean;
  /** The document as the client's token shows it; undefined if that is not known any more. */
  stateThen(): DocumentState | undefined;
  /** The newest version in the history that is not after the client's token or, without a token, its time. */
  seenVersion?(): DocumentState | undefined;
  /** Whether the client has written an entry, but had not got it back from the server. */
  isUnconfirmed?(stamp: Stamp): boolean;
  /** Whether the client may have written entries at a linked site that have not arrived here. */
  readonly mayLackOwn?: boolean;
  /** Whether `migrate` has moved values out of a field. A spoke does not get the transactions of its hub. */
  vacancyOf?(key: string): 'yes' | 'no' | 'unknown';
  readonly arrivals?: readonly Arrival[];
}

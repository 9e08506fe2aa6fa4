/** What a server says of the rows that a device had before a restore. */

export interface Loss {
  /** The document as the user sees it now. Left out if it is gone. */
  readonly after?: Readonly<Record<string, unknown>> | undefined;
  /** The row's fields that the user may no longer read. */
  readonly hidden: readonly string[];
  /** The documents whose erasure takes the row along. */
  readonly owners: readonly { readonly collection: string; readonly id: string }[];
}

/**
 * `SAME`: the site has or had just this row. `SUPERSEDED`: later writes explain the difference.
 * `WITHDRAWN`: the document was removed or hidden after the loss.
 * `WITHHELD`: changed rules do not admit the row, so the user may not know whether the site has it.
 */
export type LossVerdict = Loss | 'SAME' | 'SUPERSEDED' | 'WITHDRAWN' | 'WITHHELD' | 'ERASED';

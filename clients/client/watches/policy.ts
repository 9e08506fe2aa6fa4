/** What a read may show. It is computed once, from the options of the client and of the call. */
import type { ClientRequest } from '../api/requests.ts';

/** The options of the client that concern its reads. */
export interface ReadDefaults {
  /** The option `partial`. */
  readonly allowsPartial: boolean;
  readonly strictNonNull: boolean;
  /** Undefined without `autoSync`. */
  readonly budget: object | undefined;
}

/** A hole is a field that the device cannot answer. In a result it is `null`, with an error at its path. */
export interface Policy {
  readonly isSubscription: boolean;
  readonly hasAutoSync: boolean;
  /**
   * What the device may give as the first result.
   * - `caughtUpRows`: its rows, once the sync has caught up (the option `fresh`).
   * - `rows`: its rows, at once.
   * - `rowsAndValues`: also the server's values that `autoSync` has stored, at once.
   */
  readonly startsWith: 'caughtUpRows' | 'rows' | 'rowsAndValues';
  /** Whether an offline result may leave out the rows that the device lacks (the option `partial`). */
  readonly allowsPartial: boolean;
  /**
   * Whether a new hole waits while the server can still fill it, as the components of a GraphQL library rely on the
   * schema's types. Otherwise a first result shows with its holes, and so does the user's own write.
   */
  readonly awaitsValues: boolean;
  /** Whether the libraries hide an unsent write that would show with `null` in a non-null field. */
  readonly strictNonNull: boolean;
}

export function policyOf(request: ClientRequest, defaults: ReadDefaults): Policy {
  const hasAutoSync = defaults.budget !== undefined;
  const stored = hasAutoSync ? 'rowsAndValues' : 'rows';
  return {
    isSubscription: request.kind === 'subscription',
    hasAutoSync,
    startsWith: request.isFresh ? 'caughtUpRows' : stored,
    allowsPartial: request.allowsPartial ?? defaults.allowsPartial,
    awaitsValues: request.awaitsValues ?? false,
    strictNonNull: defaults.strictNonNull,
  };
}

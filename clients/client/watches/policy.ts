/** What a read may show. It is computed once, from the options of the client and of the call. */
import type { ClientRequest } from '../api/requests.ts';

/** The options of the client that concern its reads. */
export interface ReadDefaults {
  /** The option `partial`. */
  readonly allowsPartial: boolean;
  /** Whether the app has set `autoSync` or `resolvers`. */
  readonly takesHoles: boolean;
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
   * Whether a query that begins offline gets all its data or none. Programs that name no option for holes rely on that,
   * and on never seeing half of a transaction (V86).
   */
  readonly isAllOrNothing: boolean;
  /**
   * Which new holes show while the server can still fill them (V87).
   * - `none`: the components of a GraphQL library rely on the schema's types.
   * - `inFirstResult`: a result with holes is better than an empty screen.
   * - `ofOwnWrites`: also the holes that the user's own write has caused, so that the write shows at once.
   */
  readonly holesOnline: 'none' | 'inFirstResult' | 'ofOwnWrites';
  /** Whether the libraries hide an unsent write that would show with `null` in a non-null field. */
  readonly strictNonNull: boolean;
}

export function policyOf(request: ClientRequest, defaults: ReadDefaults): Policy {
  const allowsPartial = request.allowsPartial ?? defaults.allowsPartial;
  const isAllOrNothing = !allowsPartial && !defaults.takesHoles;
  const hasAutoSync = defaults.budget !== undefined;
  const stored = hasAutoSync ? 'rowsAndValues' : 'rows';
  const holes = isAllOrNothing ? 'inFirstResult' : 'ofOwnWrites';
  return {
    isSubscription: request.kind === 'subscription',
    hasAutoSync,
    startsWith: request.isFresh ? 'caughtUpRows' : stored,
    allowsPartial,
    isAllOrNothing,
    holesOnline: request.awaitsValues ? 'none' : holes,
    strictNonNull: defaults.strictNonNull,
  };
}

/**
 * The token at which each collection of a connection is shown. A removal sends them all, because it may cascade to the
 * rows of other collections, and must delete only what its user has seen.
 */

/** As many as the server takes. */
export const mostSeen = 32;

const byConnection = new WeakMap<object, Map<string, string>>();

export function noteShown(connection: object, collection: string, token: string): void {
  const tokens = byConnection.get(connection) ?? new Map<string, string>();
  tokens.delete(collection);
  byConnection.set(connection, tokens.set(collection, token));
}

/** Undefined if this tab has read nothing. */
export function shownTokens(connection: object): readonly string[] | undefined {
  const tokens = byConnection.get(connection);
  return tokens && [...tokens.values()].slice(-mostSeen);
}

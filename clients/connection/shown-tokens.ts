/** A24. How far each collection of a connection is. A removal names these, as it may take other collections' rows. */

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

/** The names that a device and the server derive from the key of a queued operation. */

/** The idempotency key under which an operation continues after a fence has used up its previous key (W36). */
export const keyOfGeneration = (key: string, generation: number): string =>
  generation > 0 ? `${key}-${generation}` : key;

/** This prefix and an operation's key are an alias for the operation's transaction (V31). */
export const aliasPrefix = 'queued:';

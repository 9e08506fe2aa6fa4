/** The names that a device and the server derive from the key of a queued operation. */

/** W36. An operation whose key is fenced goes on under the key of its next generation. */
export const keyOfGeneration = (key: string, generation: number): string =>
  generation > 0 ? `${key}-${generation}` : key;

/** V31. Followed by an operation's key, it names the transaction that the operation becomes. */
export const aliasPrefix = 'queued:';

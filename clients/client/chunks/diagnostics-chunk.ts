/** Loads for a warning in development, and for `client.inspect`. */

export { openParts } from '../session/second-chunk.ts';
export * from '../watches/diagnostics.ts';

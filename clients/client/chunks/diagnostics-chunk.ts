/** Loads for a warning in development, and for `client.inspect`. */
export * from '../watches/diagnostics.ts';
export { secondChunk } from './with-second.ts';

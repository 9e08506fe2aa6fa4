/** Loads for a warning in development, and for `client.inspect`. */

export * from '../watches/diagnostics.ts';
export * from './shared.ts';

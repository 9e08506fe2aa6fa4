/** Loads for a client with a list of addresses, and at a site that gives or accepts offline passes. */
export { Addresses } from '../addresses/addresses.ts';
export { openPasses } from '../passes/passes.ts';
export * from './shared.ts';

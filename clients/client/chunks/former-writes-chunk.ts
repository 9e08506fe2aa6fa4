/** Loads if the browser has a database of a released TanStack DB adapter, which may hold unsent writes. */
export { adoptReleased } from '../../tanstack-db/released-writes.ts';
export * from './shared.ts';

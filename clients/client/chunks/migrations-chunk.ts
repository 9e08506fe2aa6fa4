/** Loads if the storage or the browser has writes in the format of an earlier release. */
export { migrateOperations } from '../../migrations/operations.ts';
export { migrateTanStackWrites } from '../../migrations/tanstack-writes.ts';

/** Loads if the storage or the browser has writes in the format of an earlier release. */
export { inheritMisnamed } from '../../migrations/device/misnamed-store.ts';
export { migrateOperations, migrateRefusals } from '../../migrations/device/operations.ts';
export { migrateTanStackWrites } from '../../migrations/tanstack-writes.ts';
export * from './shared.ts';

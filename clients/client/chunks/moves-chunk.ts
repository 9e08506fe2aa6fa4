/** Loads if `url` is a function or a list, so that the device can move to another site. */
export { KeptRows } from '../moves/kept-rows.ts';
export { RecentOperations } from '../moves/recent-operations.ts';
export * from './shared.ts';

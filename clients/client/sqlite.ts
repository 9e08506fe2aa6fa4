/** The entry `tideline/client/sqlite`. docs/clients/react-native.md */
export type { SqliteHandle } from '../storage/sqlite-handle.ts';
export { sqliteStorage } from '../storage/sqlite-storage.ts';

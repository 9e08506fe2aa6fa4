/** What each entry of the client exports besides `createClient`. */

export { Connection } from '../connection/connection.ts';
export { newKey as newId } from '../connection/random.ts';
export { RequestError } from '../connection/request-error.ts';
export { membersOf } from '../connection/sets.ts';
export type * from '../files/file-types.ts';
export { clearStored } from '../outbox/clear-stored.ts';
export { indexedDbStorage } from '../storage/indexed-db-storage.ts';
export { memoryStorage } from '../storage/memory-storage.ts';
export type { DeviceStorage } from '../storage/storage.ts';
export type { Optimistic, Resolvers, Scope } from './api/collection-types.ts';
export type * from './api/types.ts';
export type { LostMutation, NotSentError } from './mutations/last-writes.ts';

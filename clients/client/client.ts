/** `tideline/client`: the app's own GraphQL on the device, with or without a network. docs/clients/client.md */
import type { OptimisticFunctions } from '../../device/engine.ts';
import type { AnyCollections } from './collection-types.ts';
import { DeviceClient } from './device-client.ts';
import type { Client, ClientOptions } from './types.ts';

export { Connection, newKey as newId } from '../connection/connection.ts';
export { RequestError } from '../connection/request-error.ts';
export { membersOf } from '../connection/sets.ts';
export type * from '../files/file-types.ts';
export { clearStored } from '../outbox/clear-stored.ts';
export { indexedDbStorage } from '../storage/indexed-db-storage.ts';
export { memoryStorage } from '../storage/memory-storage.ts';
export type { DeviceStorage } from '../storage/storage.ts';
export type { Optimistic, Resolvers, Scope } from './collection-types.ts';
export type * from './types.ts';

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  // The types of collections and documents exist only for the compiler.
  const optimistic = options.optimistic as OptimisticFunctions | undefined;
  return new DeviceClient({ ...options, optimistic }) as Client<Collections>;
}

/** What both entries do in `createClient`. */
import type { OptimisticFunctions } from '../device/engine.ts';
import type { Client, ClientOptions } from './api/types.ts';
import { DeviceClient } from './device-client.ts';
import type { ChunkLoader } from './session/chunk-loader.ts';

export function clientOf<Collections>(options: ClientOptions<Collections>, chunk: ChunkLoader): Client<Collections> {
  // The types of collections and documents exist only for the compiler.
  const optimistic = options.optimistic as OptimisticFunctions | undefined;
  return new DeviceClient({ ...options, optimistic }, chunk) as Client<Collections>;
}

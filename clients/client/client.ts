/** `tideline/client`: the app's own GraphQL on the device, with or without a network. docs/clients/client.md */

import type { AnyCollections } from './api/collection-types.ts';
import type { Client, ClientOptions } from './api/types.ts';
import { bundledChunks } from './chunks/bundled.ts';
import { clientOf } from './create-client.ts';
import { ChunkLoader } from './session/chunk-loader.ts';
import * as deviceChunk from './session/device-chunk.ts';
import * as secondChunk from './session/second-chunk.ts';

export * from './exports.ts';

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  const device = { loaded: deviceChunk, load: async () => deviceChunk };
  return clientOf(options, new ChunkLoader(async () => secondChunk).begin(), bundledChunks, device);
}

/** `tideline/client`: the app's own GraphQL on the device, with or without a network. docs/clients/client.md */
import { ChunkLoader } from './chunk-loader.ts';
import type { AnyCollections } from './collection-types.ts';
import { clientOf } from './create-client.ts';
import * as secondChunk from './second-chunk.ts';
import type { Client, ClientOptions } from './types.ts';

export * from './exports.ts';

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  return clientOf(options, new ChunkLoader(async () => secondChunk));
}

/** `tideline/client/lazy`: the same client, for a bundler to split into two chunks. docs/clients/client.md */
import { ChunkLoader } from './chunk-loader.ts';
import type { AnyCollections } from './collection-types.ts';
import { clientOf } from './create-client.ts';
import type { Client, ClientOptions } from './types.ts';

export * from './exports.ts';

// Not in `createClient`: by then the network may be gone, or a deploy may have removed the chunk.
const chunk = new ChunkLoader(() => import('./second-chunk.ts'));

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  return clientOf(options, chunk);
}

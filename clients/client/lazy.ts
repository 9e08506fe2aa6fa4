/**
 * `tideline/client/lazy`: the same client, whose sync and optional features a bundler splits off.
 *
 * Unlike in early.ts, the engine stays in the page's first script. Rollup up to 4.62 lets later chunks import from that
 * script, so a top-level `await` of anything that needs one of them never ends. Released apps await `execute` there.
 */

import type { AnyCollections } from './api/collection-types.ts';
import type { Client, ClientOptions } from './api/types.ts';
import { downloadedChunks } from './chunks/downloaded.ts';
import { clientOf } from './create-client.ts';
import { ChunkLoader } from './session/chunk-loader.ts';
import * as deviceChunk from './session/device-chunk.ts';

export * from './exports.ts';

// Not in `createClient`: by then the network may be gone, or a deploy may have removed the chunk.
const chunk = new ChunkLoader(() => import('./chunks/second-chunk.ts')).begin();

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  const device = { loaded: deviceChunk, load: async () => deviceChunk };
  return clientOf(options, chunk, downloadedChunks, device);
}

/** `tideline/client/early`: the same client, which shows first answers before its engine has loaded. */

import type { AnyCollections } from './api/collection-types.ts';
import type { Client, ClientOptions } from './api/types.ts';
import { downloadedChunks } from './chunks/downloaded.ts';
import { clientOf } from './create-client.ts';
import { FirstVisit } from './link/first-visit.ts';
import { ChunkLoader } from './session/chunk-loader.ts';

export * from './exports.ts';

const firstVisit = FirstVisit.begin();

const inTurn = <Code>(download: () => Promise<Code>) =>
  firstVisit ? () => firstVisit.downloads.then(download) : download;

// Not in `createClient`: by then the network may be gone, or a deploy may have removed the chunks.
const device = new ChunkLoader(
  inTurn(() => import('./chunks/device-chunk.ts')),
  'the stored data and mutations',
).begin();
const chunk = new ChunkLoader(inTurn(() => import('./chunks/second-chunk.ts'))).begin();

/** @throws {RequestError} an option is wrong */
export function createClient<Collections = AnyCollections>(options: ClientOptions<Collections>): Client<Collections> {
  return clientOf(options, chunk, downloadedChunks, device, firstVisit);
}

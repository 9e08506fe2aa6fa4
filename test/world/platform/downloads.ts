/** `tideline/client/early` in a page whose chunks come late, or not at all. */
import type { Client, ClientOptions } from '../../../clients/client/api/types.ts';
import type { Random } from '../../simulation/random.ts';
import { type Bundle, bundle } from './bundles.ts';

/** Each attempt to load a chunk first awaits the global `download`. */
export const bundleEarlyClient = (): Promise<Bundle<{ createClient(options: ClientOptions): Client }>> =>
  bundle('./clients/client/early.ts', ['session/chunk-loader.ts', 'this.#fetch()', 'download().then(this.#fetch)']);

const failure = 'Failed to fetch dynamically imported module';

/** Whether a call has failed because of a fault that `drawDownloads` has brought about. */
export const isOfMissingChunk = (error: unknown): boolean => String(error).includes(failure);

/** The longest time that each chunk of a page takes: from the cache, over a good line, and over a bad one. */
const longestMilliseconds = [5, 500, 8_000];

/**
 * A page that starts offline has its chunks in the cache. Any other may have to download them, as after a deploy, and
 * one in five of these finds none for a while.
 */
export function drawDownloads(random: Random, isOffline: boolean, wait: (milliseconds: number) => Promise<void>) {
  const longest = isOffline ? 5 : random.pick(longestMilliseconds);
  let areMissing = longest > 5 && random.fraction() < 0.2;
  if (areMissing)
    void wait(random.fraction() * 5_000).then(() => {
      areMissing = false;
    });
  return async (): Promise<void> => {
    const isFailing = areMissing;
    await wait(random.fraction() * (isFailing ? 100 : longest));
    if (isFailing) throw new TypeError(failure);
  };
}

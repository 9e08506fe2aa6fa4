/** The page of bench/device/sync. It also runs with the client of the former release. */

import type { Client } from '../../../../clients/client/api/types.ts';
import { createClient, indexedDbStorage } from '../../../../clients/client/client.ts';

let client: Client;
let begun = 0;
let loadedAt = Number.NaN;

const app = {
  start(url: string, token: string): void {
    begun = performance.now();
    const storage = indexedDbStorage('bench');
    client = createClient({
      url: `${url}/graphql`,
      accessToken: () => token,
      storage,
      sync: [{ collection: 'issues' }],
      waitFor: 'device',
    });
    let wasLoading = false;
    client.status.subscribe(() => {
      const isLoading = client.status.get().loading !== undefined;
      if (wasLoading && !isLoading) loadedAt = performance.now();
      wasLoading = isLoading;
    });
  },
  loadMilliseconds: (): number => loadedAt - begun,
  async synced(): Promise<number> {
    await client.synced();
    return performance.now() - begun;
  },
  async execute(document: string, variables: Record<string, unknown>): Promise<unknown> {
    const result = await client.execute(document, variables);
    if (!result.errors && result.extensions.source === 'device') return result.data;
    throw new Error(`the device did not answer: ${JSON.stringify(result)}`);
  },
};

Object.assign(globalThis, { app });

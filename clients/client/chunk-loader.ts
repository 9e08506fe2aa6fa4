/** V98. Fetches the second chunk. */
import { RequestError, temporaryErrors } from '../connection/request-error.ts';
import type * as SecondChunk from './second-chunk.ts';

let loaded: typeof SecondChunk | undefined;

export const hasSecondChunk = (): boolean => loaded !== undefined;

/** Each call after a failure tries again, though some browsers repeat the failure until a reload. @throws {RequestError} */
export async function loadSecondChunk(): Promise<typeof SecondChunk> {
  try {
    loaded ??= await import('./second-chunk.ts');
    return loaded;
  } catch (cause) {
    const problem = `the client could not load its code for the sync and for files (${String(cause)})`;
    throw new RequestError(temporaryErrors('NOT_SYNCED', `${problem}: go online, or reload the page`));
  }
}

// Not only when a client is created: by then the network may be gone, or a deploy may have removed the chunk.
loadSecondChunk().catch(() => undefined);

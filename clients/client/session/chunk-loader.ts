/** Gets the second chunk: at once for `tideline/client`, and by a download for `tideline/client/lazy` (V98). */
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import type * as secondChunk from './second-chunk.ts';

export type SecondChunk = typeof secondChunk;

export class ChunkLoader {
  readonly #fetch: () => Promise<SecondChunk>;
  #loaded: SecondChunk | undefined;

  /** Begins to load at once. */
  constructor(fetch: () => Promise<SecondChunk>) {
    this.#fetch = fetch;
    this.load().catch(() => undefined);
  }

  get loaded(): SecondChunk | undefined {
    return this.#loaded;
  }

  /** Each call after a failure tries again. A browser may repeat the failure until a reload. @throws {RequestError} */
  async load(): Promise<SecondChunk> {
    try {
      this.#loaded ??= await this.#fetch();
      return this.#loaded;
    } catch (cause) {
      const problem = `the client could not load its code for the sync, live queries and files (${String(cause)})`;
      throw new RequestError(temporaryErrors('NOT_SYNCED', `${problem}: go online, or reload the page`));
    }
  }
}

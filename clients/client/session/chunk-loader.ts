/** Gets a chunk of the client's code: at once for `tideline/client`, and by a download for `tideline/client/early`. */
import { ignore } from '../../../common/ignore.ts';
import { RequestError, temporaryErrors } from '../../connection/request-error.ts';
import type * as secondChunk from './second-chunk.ts';

export type SecondChunk = typeof secondChunk;

export class ChunkLoader<Code = SecondChunk> {
  readonly #fetch: () => Promise<Code>;
  readonly #purpose: string;
  #loaded: Code | undefined;

  /** @param purpose tells the user in an error what the code is for */
  constructor(fetch: () => Promise<Code>, purpose = 'the sync and live queries') {
    this.#fetch = fetch;
    this.#purpose = purpose;
  }

  get loaded(): Code | undefined {
    return this.#loaded;
  }

  /** Begins to load. A failure is left to the next call of `load`. */
  begin(): this {
    this.load().catch(ignore);
    return this;
  }

  /** Each call after a failure tries again. A browser may repeat the failure until a reload. @throws {RequestError} */
  async load(): Promise<Code> {
    try {
      this.#loaded ??= await this.#fetch();
      return this.#loaded;
    } catch (cause) {
      const problem = `the client could not load its code for ${this.#purpose} (${String(cause)})`;
      throw new RequestError(temporaryErrors('NOT_SYNCED', `${problem}: go online, or reload the page`));
    }
  }
}

/** Builds the indexes that a prefix lacks (P91), in short turns, while it is read and written to. */
import type { Logger } from '../../common/logger.ts';
import type { Turns } from '../environment/turns.ts';
import type { PrefixDocuments } from '../state/prefix/prefix-documents.ts';

export class IndexBuilder {
  readonly #turns: Turns;
  readonly #logger: Logger;
  readonly #advanced: () => void;
  /** The documents whose indexes are being built. */
  #documents: PrefixDocuments | undefined;
  /** How many indexes turned out to be damaged. */
  damaged = 0;

  /** @param advanced called after each step of a build */
  constructor(turns: Turns, logger: Logger, advanced: () => void = () => {}) {
    this.#advanced = advanced;
    this.#turns = turns;
    this.#logger = logger;
  }

  /**
   * Builds what there is to build; does nothing if that is under way.
   * @param makeRoom called if too much of the indexes is in memory
   */
  async build(documents: PrefixDocuments, makeRoom: () => Promise<void>): Promise<void> {
    if (this.#documents === documents) return;
    this.#documents = documents;
    const { indexes } = documents;
    for (const index of indexes.store.takeDamaged()) {
      this.damaged += 1;
      this.#logger.error(index, 'an index in the data folder is damaged: it is built again');
    }
    try {
      while (!indexes.isBuilt && this.#documents === documents) {
        indexes.build(documents);
        this.#advanced();
        if (indexes.store.excess > 0 || indexes.store.isCrowded) await makeRoom();
        // The disk does not take them now.
        if (indexes.store.excess > 0) break;
        await this.#turns.pause('background');
      }
    } catch (error) {
      this.#logger.error({ err: error }, 'an index cannot be built: queries scan its collection');
    }
    if (this.#documents === documents) this.#documents = undefined;
  }

  stop(): void {
    this.#documents = undefined;
  }
}

/** Builds the indexes that a prefix lacks (P91), and settles all, in short turns, while it is read and written to. */
import type { Logger } from '../../common/logger.ts';
import type { Turns } from '../environment/turns.ts';
import type { PrefixDocuments } from '../state/prefix/prefix-documents.ts';

/** A tenth of a second or two to settle. With fewer, each page would take fewer changes at once. */
const manyPending = 65_536;

export class IndexBuilder {
  readonly #turns: Turns;
  readonly #logger: Logger;
  readonly #advanced: () => void;
  /** The documents whose indexes are being built. */
  #documents: PrefixDocuments | undefined;
  #isSettling = false;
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
        this.keepSettled(documents);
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

  /** Q80. Settles many pending changes in short turns, so that no reader has to in one. */
  keepSettled({ indexes: { store } }: PrefixDocuments): void {
    if (this.#isSettling || store.pendingCount < manyPending) return;
    this.#isSettling = true;
    void this.#turns
      .later('background')
      .then(() => this.#turns.inBackground(store.settle()))
      .catch((error: unknown) => this.#logger.error({ err: error }, 'an index cannot take its changes'))
      .finally(() => {
        this.#isSettling = false;
      });
  }

  stop(): void {
    this.#documents = undefined;
  }
}

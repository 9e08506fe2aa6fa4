/**
 * Builds the indexes that a prefix lacks, and applies the pending changes of all indexes. It works in short turns,
 * while the prefix is read and written.
 */

import type { Logger } from '../../common/logger.ts';
import type { Timers } from '../environment/timers.ts';
import type { Turns } from '../environment/turns.ts';
import type { IndexBuilds } from '../query/indexes/late-indexes.ts';
import type { IndexedPath } from '../query/indexes/sorted-index.ts';
import type { PrefixDocuments } from '../state/prefix/prefix-documents.ts';
import { IndexWaits } from './index-waits.ts';

/** A tenth of a second or two to settle. With fewer, each page would take fewer changes at once. */
const manyPending = 65_536;

export interface IndexBuilderOptions {
  readonly timers: Timers;
  readonly turns: Turns;
  readonly logger: Logger;
  /** Called after each step of a build. */
  readonly indexed?: () => void;
}

export class IndexBuilder implements IndexBuilds {
  readonly #options: IndexBuilderOptions;
  readonly #makeRoom: () => Promise<void>;
  readonly #waits: IndexWaits;
  /** The documents whose indexes it keeps; undefined before the start and after the stop. */
  #documents: PrefixDocuments | undefined;
  /** The documents for which a build is under way. */
  #building: PrefixDocuments | undefined;
  #isSettling = false;
  /** How many indexes turned out to be damaged. */
  damaged = 0;

  /** @param makeRoom called if too much of the indexes is in memory */
  constructor(options: IndexBuilderOptions, makeRoom: () => Promise<void>) {
    this.#options = options;
    this.#makeRoom = makeRoom;
    this.#waits = new IndexWaits(options.timers);
  }

  /** Builds the indexes of these documents from now on. */
  begin(documents: PrefixDocuments): void {
    this.#documents = documents;
    this.#waits.keepOnly(() => false);
    void this.build();
  }

  isBuilding(collection?: string): boolean {
    return this.#documents?.indexes.isBuilding(collection) ?? false;
  }

  hurry(index: IndexedPath): Promise<void> | undefined {
    if (!this.#documents?.indexes.hurry(index.collection, index.path)) return undefined;
    // A reader may be in the middle of a change of the documents, so the build begins in a later turn.
    return this.#waits.join(index, () => void this.#options.turns.later('background').then(() => this.build()));
  }

  /** Builds what there is to build; does nothing if that is under way. */
  async build(): Promise<void> {
    const documents = this.#documents;
    if (documents === undefined || this.#building === documents) return;
    this.#building = documents;
    const { logger } = this.#options;
    for (const index of documents.indexes.store.takeDamaged()) {
      this.damaged += 1;
      logger.error(index, 'an index in the data folder is damaged: it is built again');
    }
    try {
      await this.#buildInTurns(documents);
    } catch (error) {
      logger.error({ err: error }, 'an index cannot be built: queries scan its collection');
    }
    if (this.#building === documents) this.#building = undefined;
    if (this.#documents === documents) this.#endWaits(documents);
  }

  async #buildInTurns(documents: PrefixDocuments): Promise<void> {
    const { indexes } = documents;
    while (!indexes.isBuilt && this.#documents === documents) {
      indexes.build(documents);
      this.#options.indexed?.();
      this.#endWaits(documents);
      this.keepSettled(documents);
      if (indexes.store.excess > 0 || indexes.store.isCrowded) await this.#makeRoom();
      // The disk does not take them now.
      if (indexes.store.excess > 0) return this.#waits.giveUp();
      await this.#options.turns.pause('background');
    }
  }

  /** Lets the readers go on whose indexes are whole, or cannot be built. */
  #endWaits({ indexes }: PrefixDocuments): void {
    this.#waits.keepOnly(({ collection, path }) => indexes.hurry(collection, path));
  }

  /** Applies many pending index changes over short turns, so that no query has to apply them in one. */
  keepSettled({ indexes: { store } }: PrefixDocuments): void {
    if (this.#isSettling || store.pendingCount < manyPending) return;
    this.#isSettling = true;
    const { turns, logger } = this.#options;
    void turns
      .later('background')
      .then(() => turns.inBackground(store.settle()))
      .catch((error: unknown) => logger.error({ err: error }, 'an index cannot take its changes'))
      .finally(() => {
        this.#isSettling = false;
      });
  }

  stop(): void {
    this.#documents = undefined;
    this.#waits.keepOnly(() => false);
  }
}

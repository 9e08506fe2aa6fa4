/** Removes the eviction mark of a document from the disk after another write to the document. */
import type { Logger } from '../../../common/logger.ts';
import type { Eviction, Journal } from '../../log/journal.ts';
import type { StateWatcher } from '../../state/roles.ts';
import type { TableWriter } from '../table-writer.ts';

export class EvictionMarks implements StateWatcher {
  readonly #journal: Journal;
  readonly #tableWriter: TableWriter;
  readonly #logger: Logger;

  constructor(journal: Journal, tableWriter: TableWriter, logger: Logger) {
    this.#journal = journal;
    this.#tableWriter = tableWriter;
    this.#logger = logger;
  }

  /**
   * Keep the mark until that write is on disk: a process that starts without the write would show the evicted document.
   */
  shownAgain(mark: Eviction): void {
    this.#tableWriter.onceKept(() => this.#remove(mark));
  }

  #remove(mark: Eviction): void {
    this.#journal.saveEvictions([], [mark]).catch((error: unknown) => {
      this.#logger.warn({ err: error }, 'an eviction mark could not be removed');
    });
  }
}

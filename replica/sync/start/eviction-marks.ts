/** Removes the eviction mark of a document from the disk after another write to the document. */
import type { Logger } from '../../../common/logger.ts';
import type { Journal } from '../../log/journal.ts';
import type { StateWatcher } from '../../state/roles.ts';
import type { TableWriter } from '../table-writer.ts';

export const evictionMarks = (journal: Journal, tableWriter: TableWriter, logger: Logger): StateWatcher => ({
  shownAgain(mark) {
    // Keep the mark until that write is on disk: a process that starts without it would show the evicted document.
    tableWriter.onceKept(() => {
      journal.saveEvictions([], [mark]).catch((error: unknown) => {
        logger.warn({ err: error }, 'an eviction mark could not be removed');
      });
    });
  },
});

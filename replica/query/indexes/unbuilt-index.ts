import { StoreUnavailableError } from '../../../common/errors.ts';
import type { IndexedPath } from './sorted-index.ts';

/** C25. A run cannot end without an index of the log. If it throws this at its end, its commit waits for the build. */
export class UnbuiltIndexError extends StoreUnavailableError {
  readonly index: IndexedPath;

  /** @param purpose completes "the index that" */
  constructor(index: IndexedPath, purpose: string) {
    super(`this replica is still building the index that ${purpose}`);
    this.index = index;
  }
}

import { StoreUnavailableError } from '../../../common/errors.ts';
import type { IndexedPath } from './sorted-index.ts';

/**
 * A transaction needs an index that is still being built. If its run ends with this error, its commit waits for the
 * build, and runs it again.
 */
export class UnbuiltIndexError extends StoreUnavailableError {
  readonly index: IndexedPath;

  /** @param purpose completes "the index that" */
  constructor(index: IndexedPath, purpose: string) {
    super(`this replica is still building the index that ${purpose}`);
    this.index = index;
  }
}

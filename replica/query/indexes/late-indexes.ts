/**
 * A query that needs an unfinished index has it built first, and waits, because scans would slow the build down. Work
 * that cannot pause is aborted if its caller will run it again, and scans otherwise.
 */
import { pausedUntil } from '../../environment/step-waits.ts';
import type { Steps } from '../../environment/turns.ts';
import type { IndexedPath } from './sorted-index.ts';
import { UnbuiltIndexError } from './unbuilt-index.ts';

export interface IndexBuilds {
  /** Whether an index of the collection, or of any, may be unfinished. Unlike a read, this ends no burst. */
  isBuilding(collection?: string): boolean;
  /**
   * Has an index built before the others.
   * @returns resolves once it is whole, or has taken too long; undefined if either is so already
   */
  hurry(index: IndexedPath): Promise<void> | undefined;
}

/** How one reader deals with unfinished indexes. */
export class LateIndexes {
  readonly builds: IndexBuilds;
  /** Set by an owner who looks at `missed` after the work, and then discards its result and runs it again. */
  isRepeatable = false;
  /** The wait for an index for which work was abandoned, or has scanned. A resolver may have caught the error. */
  missed: Promise<void> | undefined;

  constructor(builds: IndexBuilds) {
    this.builds = builds;
  }

  /**
   * @returns false if the caller has to do without the index
   * @throws {UnbuiltIndexError} the caller cannot pause, and will be run again
   */
  *waitFor(index: IndexedPath): Steps<boolean> {
    const built = this.builds.hurry(index);
    if (built === undefined) return false;
    if (yield* pausedUntil(built)) return true;
    this.missed ??= built;
    if (!this.isRepeatable) return false;
    throw new UnbuiltIndexError(index, 'this operation needs');
  }
}

/**
 * What a push carries beside its rows, so that it merges as of the time when it was made, and counts once.
 * W19. With these, an edit replaces only what its user had seen.
 */
import { RequestError } from './request-error.ts';
import type { SiteClock } from './site-clock.ts';

/** As `basedOn`: the user had seen no value of the rows, so the write replaces only those of its own client. */
export const nothingSeen = '';

/** W8. It is stored with the write. */
export interface Causality {
  /** A token of what the user had seen. Undefined if that is not known: the write then replaces all that is older. */
  readonly basedOn: string | undefined;
  /** By the device's clock, in milliseconds. */
  readonly writtenAt: number;
  /** Names a writer who has seen all that it wrote before. */
  readonly client: string;
}

/** W18. A write's idempotency stamp belongs to its key, and must be stored before the write can arrive. */
export interface Stamping {
  /** Undefined if the write has never been sent. */
  readonly since: string | undefined;
  /** @returns the stamp that the write has now: another tab may have been first */
  store(stamp: string): Promise<string>;
}

/** The server takes an earlier time for one in seconds, and refuses it. */
const earliestTime = 1e11;

export function causalityOf({ basedOn, writtenAt, client }: Causality, clock: SiteClock): object {
  const time = clock.corrected(writtenAt);
  return time >= earliestTime ? { basedOn, writtenAt: time, client } : { basedOn: basedOn ?? nothingSeen, client };
}

/** W17. The replica cannot take this write now, but may take others. It may have counted, so it keeps its key. */
export class PostponedError extends RequestError {
  readonly isPostponed = true;
}

export const isPostponed = (error: unknown): error is RequestError =>
  error instanceof RequestError && (error.code === 'STORE_UNAVAILABLE' || error.code === 'OUTCOME_UNKNOWN');

/**
 * Decides whether this replica shows everything that a token shows, even if the token names a position within an entry.
 */
import { TokenUnreachableError } from '../../common/errors.ts';
import type { Mark } from '../crdt/version.ts';
import { mayBeOf } from '../history/closed-logs.ts';
import { markAtStart } from '../log/entry.ts';
import { type TokenVersion, tokenMarkDigits } from '../names/causality-token.ts';
import { noNumbers } from '../state/journaled-numbers.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Link } from '../sync/link.ts';

export class Standing {
  readonly #state: ReplicaState;
  readonly #link: Pick<Link, 'isInLog'>;

  constructor(state: ReplicaState, link: Pick<Link, 'isInLog'>) {
    this.#state = state;
    this.#link = link;
  }

  /** Whether a token is of the log that this replica follows, or of one of its closed logs. */
  knows({ log }: TokenVersion): boolean {
    const { head, closedLogs } = this.#state.prefix;
    return log === head.log || closedLogs.some((closed) => closed.log === log);
  }

  /**
   * Whether this replica shows everything that a token shows.
   * If this log grew from the token's log, it has that log up to the position where it was closed. Nobody knows
   * which later transactions were appended again.
   * @throws {TokenUnreachableError} the token is of another history
   */
  shows(token: TokenVersion): boolean {
    const { head, origins, closedLogs, storedMarks } = this.#state.prefix;
    if (token.log === head.log) {
      if (token.position > this.#state.shownAt.position) return false;
      const mark = this.#markAt(token.position);
      if (mark === undefined && !this.#link.isInLog) return false;
      const isOther =
        mark === undefined ? storedMarks.contradicts(token) : mark.slice(0, tokenMarkDigits) !== token.mark;
      if (isOther) throw new TokenUnreachableError();
    } else if (!mayBeOf(closedLogs, token.log, token.position, token.mark) || storedMarks.contradicts(token))
      throw new TokenUnreachableError();
    for (const [origin, number] of token.journaled)
      if ((origins.get(origin) ?? 0) < number && !this.#state.holdsJournaled(origin, number)) return false;
    return true;
  }

  /** Whether a token is of the log that this replica follows, and everything that it shows is shown here. */
  isReached(token: TokenVersion): boolean {
    return token.log === this.#state.prefix.head.log && this.#isShown(token);
  }

  /**
   * Whether a token's position lies in this replica's history of the log (W4). Its journaled numbers hold in any
   * history.
   */
  places(token: TokenVersion): boolean {
    // A token that is older than the stored chain hashes may be of a lost history (P100).
    if (this.#state.prefix.storedMarks.hasForgotten(token)) return false;
    return this.#isShown(token.journaled.size === 0 ? token : { ...token, journaled: noNumbers });
  }

  #isShown(token: TokenVersion): boolean {
    try {
      return this.shows(token);
    } catch (error) {
      if (error instanceof TokenUnreachableError) return false;
      throw error;
    }
  }

  #markAt(position: number): Mark | undefined {
    const { head, marks } = this.#state.prefix;
    if (position === 0) return markAtStart(head.log);
    return position > head.position ? this.#state.shownAt.mark : marks.at(position);
  }
}

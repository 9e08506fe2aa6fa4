/** Holds a request until this replica shows all that its token shows, whichever of the linked sites gave it (S19). */
import { ReplicaBehindError, TokenUnreachableError } from '../../common/errors.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import type { Log } from '../log/log.ts';
import { encodeToken, type Token, type TokenVersion } from '../names/causality-token.ts';
import { marksProve } from '../sites/hub-marks.ts';
import { questionId } from '../sites/questions.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Follower } from '../sync/follower.ts';
import { OtherSiteWaits } from './other-sites.ts';
import type { Standing } from './standing.ts';
import type { Waiters } from './waiters.ts';

export interface TokenWaitsParts {
  readonly state: ReplicaState;
  readonly log: Pick<Log, 'mayBeRestored'>;
  readonly standing: Standing;
  readonly follower: Pick<Follower, 'catchUp'>;
  readonly waiters: Waiters;
  /** Keeps asking the hub about a token, until that is disposed of. */
  readonly questions: { ask(token: string): Disposable };
}

/** Whether a position that the cursor has passed counts with this result of `marksProve`. */
type Suffices = (proof: boolean | undefined) => boolean;

const unlessDisproved: Suffices = (proof) => proof !== false;

const questionOf = ({ log, position, mark, journaled }: TokenVersion) =>
  encodeToken({ log, position, mark, journaled, evicted: false });

export class TokenWaits {
  readonly otherSites: OtherSiteWaits;
  readonly #parts: TokenWaitsParts;

  constructor(parts: TokenWaitsParts) {
    this.#parts = parts;
    this.otherSites = new OtherSiteWaits(this, parts);
  }

  /** @throws {ReplicaBehindError} @throws {TokenUnreachableError} */
  async until(token: Token, maximumMilliseconds: number): Promise<void> {
    const { state, log, standing, follower, waiters } = this.#parts;
    const { settings } = state.prefix.hub;
    const atHub = token.spoke?.atHub ?? token;
    if (this.#isForeignAtSpoke(token)) return this.#untilRefreshed(atHub, maximumMilliseconds, unlessDisproved);
    const wanted = settings.name !== '' || standing.knows(token) ? token : atHub;
    const isHere = () => standing.knows(wanted) && standing.shows(wanted) && this.isWhole;
    if (isHere()) return;
    // An embedded site has no other replica that could be ahead, so a position beyond its log's end was lost in a
    // restore.
    const isBeyondEnd = wanted.log === state.head.log && wanted.position > state.shownAt.position;
    if (log.mayBeRestored && isBeyondEnd) throw new TokenUnreachableError();
    const reading = follower.catchUp().then(
      () => true,
      () => false,
    );
    // The token may be of a new log that is not loaded here yet. If this replica can read its own log to the end,
    // that log is the current one, and nobody can reach the token's.
    if (!standing.knows(wanted) && (await reading) && !standing.knows(wanted)) throw new TokenUnreachableError();
    await waiters.wait(isHere, maximumMilliseconds, () => Math.max(1, wanted.position - state.head.position));
  }

  /**
   * Waits for a token, and checks that its writes are not lost (V39). A restored hub uses log positions again. So a
   * spoke accepts only a token that its chain hashes prove, or that the hub confirms.
   * @throws {ReplicaBehindError} @throws {TokenUnreachableError}
   */
  async untilVerified(token: Token, maximumMilliseconds: number): Promise<void> {
    if (!this.#isForeignAtSpoke(token)) return this.until(token, maximumMilliseconds);
    const atHub = token.spoke?.atHub ?? token;
    // Until the cursor has passed the token, the spoke is only behind.
    await this.#untilRefreshed(atHub, maximumMilliseconds, () => true);
    try {
      await this.#untilRefreshed(atHub, maximumMilliseconds, (proof) => proof === true);
    } catch (error) {
      throw error instanceof ReplicaBehindError ? new TokenUnreachableError() : error;
    }
  }

  /** False while a spoke installs a large refresh in parts. */
  get isWhole(): boolean {
    return this.#parts.state.prefix.hub.settings.placing === null;
  }

  /** A token of this spoke's own lost history names writes that may never reach the hub. */
  #isForeignAtSpoke(token: Token): boolean {
    const { state, standing } = this.#parts;
    const { name } = state.prefix.hub.settings;
    return name !== '' && token.spoke?.name !== name && !standing.knows(token);
  }

  /** At a spoke: whether the cursor is at or after the place of a version, in whichever history of the hub. */
  isBeforeCursor({ log, position, journaled }: TokenVersion): boolean {
    const { cursor } = this.#parts.state.prefix.hub;
    return cursor?.log === log && position <= cursor.position && journaled.size === 0;
  }

  /**
   * At a spoke: whether refreshes have brought a version.
   * @param wanted a version of the hub, for all that this site knows
   * @throws {TokenUnreachableError} the hub has said that it never will have it
   */
  isRefreshed(wanted: TokenVersion, suffices = unlessDisproved): boolean {
    const { prefix } = this.#parts.state;
    const { cursor, settings } = prefix.hub;
    const hasPassed = this.isBeforeCursor(wanted);
    if (hasPassed && cursor?.mark.startsWith(wanted.mark)) return this.isWhole;
    if (hasPassed && suffices(marksProve(prefix, wanted))) return this.isWhole;
    const id = questionId(questionOf(wanted));
    const isReached = settings.answers.find(([answered]) => answered === id)?.[1];
    if (isReached === false) throw new TokenUnreachableError();
    return isReached === true && this.isWhole;
  }

  async #untilRefreshed(wanted: TokenVersion, maximumMilliseconds: number, suffices: Suffices): Promise<void> {
    const { waiters, questions } = this.#parts;
    const question = questionOf(wanted);
    if (question.length > siteLimits.questionCharacters) throw new TokenUnreachableError();
    const isHere = () => this.isRefreshed(wanted, suffices);
    if (isHere()) return;
    using _ = questions.ask(question);
    await waiters.wait(isHere, maximumMilliseconds, () => 1);
  }
}

/**
 * Waits for the tokens of a linked site, for readers who can go on without those writes. The writes may take days, and
 * a silent link looks like a working one. So the wait is short, and after one has failed, the next fails at once.
 */
import { ReplicaBehindError, TokenUnreachableError } from '../../common/errors.ts';
import { ignore } from '../../common/ignore.ts';
import { siteLimits } from '../../common/limits/linked-sites.ts';
import { operationLimits } from '../../common/limits/operations.ts';
import type { Token, TokenVersion } from '../names/causality-token.ts';
import type { OtherSites } from '../replica.ts';
import { noNumbers } from '../state/journaled-numbers.ts';
import type { ReplicaState } from '../state/state.ts';
import type { Standing } from './standing.ts';
import type { Waiters } from './waiters.ts';

const { tokenWaitMilliseconds } = operationLimits;

/** The hub has no name. */
const siteOf = ({ spoke }: Token) => spoke?.name ?? '';

/** The usual waits of the replica. */
interface Waits {
  readonly isWhole: boolean;
  until(token: Token, maximumMilliseconds: number): Promise<void>;
  isBeforeCursor(version: TokenVersion): boolean;
  isRefreshed(version: TokenVersion): boolean;
}

interface Parts {
  readonly state: ReplicaState;
  readonly standing: Standing;
  readonly waiters: Waiters;
}

export class OtherSiteWaits implements OtherSites {
  readonly #waits: Waits;
  readonly #parts: Parts;
  /** The sites of which a token has just failed to arrive. */
  readonly #away = new Set<string>();

  constructor(waits: Waits, parts: Parts) {
    this.#waits = waits;
    this.#parts = parts;
  }

  gave(token: Token): boolean {
    return siteOf(token) !== this.#ownName && !this.#parts.standing.knows(token);
  }

  shows(token: Token): boolean {
    const { standing } = this.#parts;
    const atHub = token.spoke?.atHub ?? token;
    try {
      if (this.#ownName !== '') return this.#waits.isRefreshed(atHub);
      return standing.knows(atHub) && standing.shows(atHub);
    } catch (error) {
      if (error instanceof TokenUnreachableError) return false;
      throw error;
    }
  }

  hasPassed(token: Token): boolean {
    return this.#waits.isBeforeCursor(token.spoke?.atHub ?? token);
  }

  async waitFor(token: Token): Promise<boolean> {
    if (this.#ownName === '' && token.spoke) {
      // The spoke's cursor names writes of this site, so a replica that lacks them is behind in the usual sense.
      const cursor = { ...token.spoke.atHub, journaled: noNumbers, evicted: false };
      await this.#waits.until(cursor, tokenWaitMilliseconds);
    }
    if (this.shows(token)) return true;
    if (this.#away.has(siteOf(token))) return false;
    try {
      await this.#waits.until(token, siteLimits.otherSiteMilliseconds);
      return true;
    } catch (error) {
      if (!(error instanceof ReplicaBehindError)) throw error;
      if (this.#waits.isWhole) void this.#noteAway(token);
      return false;
    }
  }

  get #ownName(): string {
    return this.#parts.state.prefix.hub.settings.name;
  }

  /** The note ends when the token arrives. It also expires, since a client can bring a token that never will. */
  async #noteAway(token: Token): Promise<void> {
    const site = siteOf(token);
    if (this.#away.has(site)) return;
    this.#away.add(site);
    const hasArrived = () => this.shows(token);
    await this.#parts.waiters.wait(hasArrived, tokenWaitMilliseconds, () => 1).catch(ignore);
    this.#away.delete(site);
  }
}

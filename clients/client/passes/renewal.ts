/**
 * Decides when a tab asks for a pass: at its start, at intervals, and when the claims of its user change.
 *
 * A pass is renewed early in its life, so that it has nearly all of it left when an outage begins.
 */
import { passLimits } from '../../../common/limits/passes.ts';
import { claimsOf } from '../../connection/token-claims.ts';
import type { PassOutcome } from './hub-questions.ts';

interface Attempt {
  /** Of the token that was shown. */
  readonly claims: string | undefined;
  /** By the wall clock, which goes on while the device sleeps. */
  readonly at: number;
}

type State =
  | { readonly kind: 'due' }
  | { readonly kind: 'asking'; readonly done: Promise<void> }
  | ({ readonly kind: 'given' | 'failed'; readonly pauseMilliseconds: number } & Attempt)
  | { readonly kind: 'turnedOff' };

const { lookMilliseconds, longestRetryMilliseconds } = passLimits;

export class Renewal {
  readonly #ask: (token: string) => Promise<PassOutcome>;
  #state: State = { kind: 'due' };
  /** Failures and refused passes in a row. A spoke that refuses each new pass must not cause a loop. */
  #setbacks = 0;

  constructor(ask: (token: string) => Promise<PassOutcome>) {
    this.#ask = ask;
  }

  /** Resolves when the attempt has ended, if one is due or under way. */
  async renewIfDue(token: string): Promise<void> {
    if (this.#isDue(token)) this.#state = { kind: 'asking', done: this.#attempt(token) };
    if (this.#state.kind === 'asking') await this.#state.done;
  }

  /** A site gives or accepts passes. */
  announced(): void {
    if (this.#state.kind === 'turnedOff') this.#state = this.#failed({ claims: undefined, at: Date.now() });
  }

  passRefused(): void {
    if (this.#state.kind === 'given') this.#state = this.#failed(this.#state);
  }

  signedOut(): void {
    this.#setbacks = 0;
    if (this.#state.kind === 'given' || this.#state.kind === 'failed') this.#state = { kind: 'due' };
  }

  #isDue(token: string): boolean {
    const state = this.#state;
    if (state.kind !== 'given' && state.kind !== 'failed') return state.kind === 'due';
    // A clock that was set back must not put the renewal off.
    const age = Math.abs(Date.now() - state.at);
    const hasOtherClaims = state.claims !== undefined && state.claims !== claimsOf(token);
    return hasOtherClaims || age >= state.pauseMilliseconds;
  }

  async #attempt(token: string): Promise<void> {
    const former = this.#state;
    const outcome = await this.#ask(token);
    const attempt = { claims: claimsOf(token), at: Date.now() };
    if (outcome.kind === 'turnedOff') this.#state = outcome;
    else if (outcome.kind === 'failed') this.#state = this.#failed(attempt);
    else {
      if (former.kind === 'given') this.#setbacks = 0;
      this.#state = { ...attempt, kind: 'given', pauseMilliseconds: outcome.answer.renewAfterSeconds * 1_000 };
    }
  }

  #failed({ claims, at }: Attempt): State {
    const pauseMilliseconds = Math.min(lookMilliseconds * 2 ** this.#setbacks, longestRetryMilliseconds);
    this.#setbacks += 1;
    return { kind: 'failed', claims, at, pauseMilliseconds };
  }
}

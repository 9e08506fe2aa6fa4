/**
 * What the hub says of the passes that a spoke is shown. Only the hub knows of a sign-out or a lost role, so a linked
 * spoke asks it for each request, and at intervals for each open connection.
 */
import { LRUCache } from 'lru-cache';
import { shortHash } from '../../access/text.ts';
import { StoreUnavailableError } from '../../common/errors.ts';
import { ignore } from '../../common/ignore.ts';
import { accessLimits } from '../../common/limits/access.ts';
import { passLimits } from '../../common/limits/passes.ts';
import { ageOf, type Timers } from '../../replica/environment/timers.ts';
import type { HubSettings } from '../sites/hub-settings.ts';
import { askHub, type HubAnswer } from './ask-hub.ts';
import { passCheckPath, relayedHeaders } from './relayed.ts';

export interface HubVerdictsOptions {
  readonly hub: HubSettings;
  readonly timers: Timers;
  readonly isLinked: () => boolean;
}

/** A pass that a user has shown. */
export interface ShownPass {
  readonly text: string;
  readonly hash: string;
  askedAt: number;
}

export const shownPass = (text: string): ShownPass => ({ text, hash: shortHash(text), askedAt: 0 });

export class HubVerdicts {
  readonly #options: HubVerdictsOptions;
  /** A refusal outlasts the link. */
  readonly #problemsByHash = new LRUCache<string, string>({ max: accessLimits.verifiedTokens });
  #running = 0;
  /** A link notices a dead line late. So for a while after a time-out, requests do not wait for the hub. */
  #timedOutAt = Number.NEGATIVE_INFINITY;

  constructor(options: HubVerdictsOptions) {
    this.#options = options;
  }

  /** Completes "the offline pass …". Undefined unless the hub has refused the pass. */
  problemOf({ hash }: ShownPass): string | undefined {
    return this.#problemsByHash.get(hash);
  }

  /** Resolves once `problemOf` has the hub's verdict, or the spoke is cut off. @throws {StoreUnavailableError} */
  async confirm(pass: ShownPass): Promise<void> {
    const { timers, isLinked } = this.#options;
    if (!isLinked()) return;
    if (ageOf(this.#timedOutAt, timers) < passLimits.relayMilliseconds) this.recheck(pass);
    else await this.#ask(pass);
  }

  /** Asks in the background, if the last question about this pass is old. */
  recheck(pass: ShownPass): void {
    const { timers, isLinked } = this.#options;
    const isDue = ageOf(pass.askedAt, timers) >= accessLimits.cookieAgeMilliseconds;
    // After a failure at the hub, the next look asks again.
    if (isDue && this.#running < passLimits.relayedAtOnce && isLinked()) this.#ask(pass).catch(ignore);
  }

  async #ask(pass: ShownPass): Promise<void> {
    const { hub, timers } = this.#options;
    const askedAt = timers.now();
    pass.askedAt = askedAt;
    this.#running += 1;
    const ofUser = { [relayedHeaders.authorization]: `Bearer ${pass.text}` };
    const answer = await askHub(hub, timers, passCheckPath, ofUser).catch(ignore);
    this.#running -= 1;
    if (answer !== undefined) this.#timedOutAt = Number.NEGATIVE_INFINITY;
    else if (ageOf(askedAt, timers) >= passLimits.relayMilliseconds) this.#timedOutAt = timers.now();
    const problem = answer && problemIn(answer);
    if (problem) this.#problemsByHash.set(pass.hash, problem);
  }
}

/** @throws {StoreUnavailableError} the hub cannot tell at the moment */
function problemIn({ status, body }: HubAnswer): string | undefined {
  // A hub of an earlier release has no verdicts. One that has stopped giving passes voids them through the link.
  if (status === 404) return undefined;
  if (status !== 200 || !('problem' in body))
    throw new StoreUnavailableError(`the hub could not check the offline pass, and answered ${status}`, {}, 'read');
  return typeof body.problem === 'string' ? body.problem : undefined;
}

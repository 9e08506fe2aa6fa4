/**
 * Lets steps wait for a promise. Steps yield no value, and any number of generators may stand between them and the
 * loop that runs them. So the promise is handed over beside the yield, which is safe because both are synchronous.
 */

interface Offer {
  readonly promise: Promise<void>;
  isTaken: boolean;
}

/** A generator in between may go on without a pause, as some do after their first batch. */
const mostOffers = 4;

let offer: Offer | undefined;

/**
 * Pauses until a promise resolves, if the loop that runs these steps can. Steps that several callers share may go on
 * earlier, so check again what you wait for.
 * @param promise must not reject
 * @returns false if the steps are run without pauses, or by a loop that must not wait
 */
export function* pausedUntil(promise: Promise<void>): Generator<undefined, boolean, undefined> {
  const own: Offer = { promise, isTaken: false };
  try {
    for (let offers = 0; offers < mostOffers && !own.isTaken; offers += 1) {
      offer = own;
      yield;
    }
    return own.isTaken;
  } finally {
    if (offer === own) offer = undefined;
  }
}

/** Call it before a step: an offer that another loop has left must not hold up this work. */
export function forgetWait(): void {
  offer = undefined;
}

/** What the step that has just yielded waits for. The caller must not do the next step before it resolves. */
export function takeWait(): Promise<void> | undefined {
  if (offer === undefined) return undefined;
  offer.isTaken = true;
  return offer.promise;
}

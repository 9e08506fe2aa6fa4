/** The names of transactions, and the ids of their events. */
import type { ObservedWrite } from '../environment/write-observer.ts';
import { sha1 } from '../log/sealed.ts';

export const idDigits = 32;

export const nameOf = ({ origin, number }: Pick<ObservedWrite, 'origin' | 'number'>): string => `${origin}:${number}`;

export const hashedId = (text: string): string => sha1(text).slice(0, idDigits);

/** The id of the transaction of a request with an idempotency key. */
export const requestIdOf = ({ key, fingerprint }: { readonly key: string; readonly fingerprint: string }): string =>
  hashedId(`${key} ${fingerprint}`);

/**
 * An event's id comes from the idempotency key if there is one, because after healing, another transaction of the same
 * request may take effect in place of this one.
 */
export const eventIdOf = (write: Omit<ObservedWrite, 'time'>): string =>
  write.idempotency ? requestIdOf(write.idempotency) : hashedId(nameOf(write));

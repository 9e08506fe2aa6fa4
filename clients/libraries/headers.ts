import type { Connection } from '../connection/connection.ts';
import { isContainer } from './data.ts';

/**
 * An operation has no request of its own: the device answers it, or it shares a socket or a batch with others.
 * @returns a function that warns once of each header that an app sets for an operation
 */
export function headerCheck({ hasUsers }: Connection): (headers: unknown) => void {
  const known = new Set(hasUsers ? ['authorization'] : []);
  return (headers) => {
    for (const given of Object.keys(isContainer(headers) ? headers : {})) {
      const name = given.toLowerCase();
      const remedy = name === 'authorization' ? 'return the token from accessToken' : 'add it in the option fetch';
      if (!known.has(name))
        console.warn(`Tideline does not send an operation's header ${name}: ${remedy} of createClient`);
      known.add(name);
    }
  };
}

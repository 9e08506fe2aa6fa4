import type { Connection } from '../connection/connection.ts';
import { isContainer } from './data.ts';

function warningOf(name: string): string {
  if (name === 'authorization') return 'Tideline does not send this token: return it from accessToken of createClient';
  const remedy = 'put its value into the token or a variable, or add it in the option fetch if only a proxy reads it';
  return `Tideline does not send the header ${name} with a live query: ${remedy}`;
}

/**
 * Live queries share a socket.
 * @returns a function that warns once of each header that an app sets in vain
 */
export function headerCheck({ hasUsers }: Connection): (headers: unknown, hasOwnRequest?: boolean) => void {
  const known = new Set(hasUsers ? ['authorization'] : []);
  return (headers, hasOwnRequest = false) => {
    for (const [given, value] of Object.entries(isContainer(headers) ? headers : {})) {
      const name = given.toLowerCase();
      if (value == null || known.has(name) || (hasOwnRequest && name !== 'authorization')) continue;
      console.warn(warningOf(name));
      known.add(name);
    }
  };
}

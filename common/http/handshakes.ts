/**
 * Time for the TCP handshake of a slow line. If a name has several addresses, Node aborts each attempt but the last
 * after 250 ms. So a machine without IPv6 never reaches such a name by satellite.
 */
import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { httpLimits } from '../limits/http.ts';

/** A flag of Node may give more time. */
const atLeast = (milliseconds: number) => Math.max(milliseconds, getDefaultAutoSelectFamilyAttemptTimeout());

/** Options of a socket, a request or an agent. */
export const slowHandshakes = { autoSelectFamilyAttemptTimeout: atLeast(httpLimits.addressMilliseconds) };

/** Covers `fetch` too, which takes no such option. An application that embeds the server keeps its own default. */
export function allowSlowHandshakesInProcess(): void {
  setDefaultAutoSelectFamilyAttemptTimeout(atLeast(httpLimits.usualAddressMilliseconds));
}

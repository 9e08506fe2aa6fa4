/**
 * Client components cannot read the request while the server renders them, and their props go to the browser. So
 * the credentials travel encrypted, under a key that never leaves the process. No route takes a sealed value.
 */
import { badInput } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import type { Caller } from './request-link.ts';

/** A prop for `TidelineProvider`. Its members are Tideline's own. */
export interface SealedRequest {
  readonly user: User | undefined;
  readonly sealed: string;
}

const name = 'AES-GCM';
const nonceBytes = 12;

/** Next.js loads this module once for server components, and again for client components. */
const keyName: unique symbol = Symbol.for('tideline.next.key');
const shared: typeof globalThis & { [keyName]?: Promise<CryptoKey> } = globalThis;

function processKey(): Promise<CryptoKey> {
  shared[keyName] ??= crypto.subtle.generateKey({ name, length: 256 }, false, ['encrypt', 'decrypt']);
  return shared[keyName];
}

export async function seal({ user, url, credentials }: Caller): Promise<SealedRequest> {
  const iv = crypto.getRandomValues(new Uint8Array(nonceBytes));
  const plain = new TextEncoder().encode(JSON.stringify({ url, headers: credentials() }));
  const encrypted = await crypto.subtle.encrypt({ name, iv }, await processKey(), plain);
  const characters = [...iv, ...new Uint8Array(encrypted)].map((byte) => String.fromCharCode(byte));
  return { user, sealed: btoa(characters.join('')) };
}

/** @throws {RequestError} this process has not sealed it */
export async function unseal(request: SealedRequest | undefined): Promise<Caller> {
  try {
    const bytes = Uint8Array.from(atob(request?.sealed ?? ''), (character) => character.charCodeAt(0));
    const iv = bytes.subarray(0, nonceBytes);
    const plain = await crypto.subtle.decrypt({ name, iv }, await processKey(), bytes.subarray(nonceBytes));
    const { url, headers } = JSON.parse(new TextDecoder().decode(plain));
    return { user: request?.user, url, credentials: () => headers };
  } catch {
    throw badInput('request: to run queries at the server, pass `await sealRequest()` to TidelineProvider, uncached');
  }
}

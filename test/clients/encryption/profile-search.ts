/** Searches all that a browser has stored. */
import { createHash } from 'node:crypto';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { Browser } from '../../browser/browser.ts';

/** It repeats nothing. Chromium's Snappy only replaces repetitions, so it leaves pieces of such a text as they are. */
export const secretOf = (seed: string): string => createHash('sha384').update(seed).digest('base64url');

function formsOf(secret: string): readonly Buffer[] {
  // The pieces begin at all three alignments of Base64, which Yjs updates use.
  const pieces = [0, 7, 14, 20].map((start) => secret.slice(start, start + 12));
  const texts = pieces.flatMap((piece) => [piece, btoa(piece)]);
  // Without its last zero, the UTF-16 matches in both byte orders.
  return texts.flatMap((text) => [Buffer.from(text), Buffer.from(text, 'utf16le').subarray(0, -1)]);
}

/**
 * Restarts the browser. `inStores` is what the browser itself reads from IndexedDB and `localStorage`, whatever
 * compression it uses. `inFiles` also covers its caches, and what it has deleted and not yet overwritten.
 * @returns the names of the secrets that were found
 */
export async function searchProfile(browser: Browser, secrets: Readonly<Record<string, string>>) {
  const foundIn = (bytes: Buffer) =>
    Object.entries(secrets).flatMap(([name, text]) => (formsOf(text).some((form) => bytes.includes(form)) ? name : []));
  const inStores = foundIn(Buffer.from(JSON.stringify(await browser.context.storageState({ indexedDB: true }))));
  let inFiles: readonly string[] = [];
  await browser.restart((profile) => {
    const files = readdirSync(profile, { recursive: true, withFileTypes: true }).filter((entry) => entry.isFile());
    const paths = files.map(({ parentPath, name }) => join(parentPath, name));
    inFiles = foundIn(Buffer.concat(paths.flatMap((path) => [Buffer.from(path), readFileSync(path)])));
  });
  return { inStores, inFiles };
}

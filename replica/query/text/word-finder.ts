/**
 * The code that splits texts into words, for the modules that a device shares with the server. They must not import
 * it, or every page would download it. It registers itself here when it loads: with the server, and on a device with
 * the chunk for searches (V201).
 */
import { invariant } from '../../../common/invariant.ts';
import type { wordCode } from './word-counts.ts';

export type WordFinder = typeof wordCode;

let registered: WordFinder | undefined;

export function registerWordFinder(finder: WordFinder): void {
  registered = finder;
}

export const hasWordFinder = (): boolean => registered !== undefined;

export function wordFinder(): WordFinder {
  invariant(registered !== undefined, 'a device leaves each search to the server until it has the code for words');
  return registered;
}

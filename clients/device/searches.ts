/** Which searches a device can run. The code that finds words is an optional chunk. */
import { hasWordFinder, wordFinder } from '../../replica/query/text/word-finder.ts';
import type { Manifest } from '../../resolvers/manifest.ts';

export const hasTextIndex = ({ collections }: Manifest): boolean => collections.some(({ search }) => search);

/**
 * @param mayUseIndex false for an API without a text index, where `search` is only the name of the app's own argument
 * @returns what the device leaves to the server, for an error message; undefined if it can search for the text
 */
export function obstacleToSearch(text: unknown, mayUseIndex: boolean): string | undefined {
  if (typeof text !== 'string' || !mayUseIndex) return undefined;
  if (!hasWordFinder()) return 'until its code has loaded, a search';
  return wordFinder().canDivide(text) ? undefined : 'on this platform, a search in a script without spaces';
}

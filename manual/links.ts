/** Follows the links within the built website. VitePress checks that pages exist, but not their headings. */
import { check, LinkState } from 'linkinator';
import { BrokenLinkError } from './pages.ts';

/** The checker serves the website on a port that the system chooses. Pages also name the ports of a reader's servers. */
const ownAddress = /^http:\/\/localhost:\d{5}\//;

/** @throws {BrokenLinkError} */
export async function checkLinks(folder: string): Promise<void> {
  const linksToSkip = async (link: string) => !ownAddress.test(link);
  // On a busy machine, a request among many can fail although its file exists.
  const patience = { concurrency: 4, retryErrors: true };
  const { links } = await check({ path: folder, recurse: true, checkFragments: true, linksToSkip, ...patience });
  const broken = links.filter(({ state }) => state === LinkState.BROKEN);
  if (broken.length > 0)
    throw new BrokenLinkError(
      broken.map(({ url, status }) => `a page links to ${url}, which does not exist (status ${status})`).join('\n'),
    );
}

/** Follows the links within the built website. VitePress checks that pages exist, but not their headings. */
import { check, LinkState } from 'linkinator';
import { BrokenLinkError } from './pages.ts';

/** The checker serves the website on a port that the system chooses. Pages also name the ports of a reader's servers. */
const ownAddress = /^http:\/\/localhost:\d{5}\//;

/** @throws {BrokenLinkError} */
export async function checkLinks(folder: string): Promise<void> {
  const linksToSkip = async (link: string) => !ownAddress.test(link);
  const { links } = await check({ path: folder, recurse: true, checkFragments: true, linksToSkip });
  const broken = links.filter(({ state }) => state === LinkState.BROKEN);
  if (broken.length > 0)
    throw new BrokenLinkError(broken.map(({ url }) => `a page links to ${url}, which does not exist`).join('\n'));
}

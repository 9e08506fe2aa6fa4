/** The website's front page. It shows the README's sentence, recording and code, so that the two cannot differ. */
import { BrokenLinkError } from './pages.ts';

const actions = [
  { text: 'Get started', link: '/docs/guide/install' },
  { text: 'Why Tideline', link: '/docs/guide/comparison', theme: 'alt' },
  { text: 'All pages', link: '/docs/README', theme: 'alt' },
];

/** @returns the README's text from this heading to the next one @throws {BrokenLinkError} */
function sectionOf(readme: string, heading: string): string {
  const section = readme.split(/^(?=##? )/m).find((text) => text.startsWith(`${heading}\n`));
  if (section !== undefined) return section;
  throw new BrokenLinkError(`the front page shows the section "${heading}" of README.md, which does not exist`);
}

export function frontPageOf(readme: string): string {
  const [, sentence, ...recording] = sectionOf(readme, '# Tideline').split('\n\n');
  // JSON is valid YAML.
  const frontMatter = JSON.stringify({ layout: 'home', search: false, hero: { text: sentence, actions } });
  const sections = ['## The code', '## Make your own app'].map((heading) => sectionOf(readme, heading));
  return [`---\n${frontMatter}\n---`, ...recording, ...sections].join('\n\n');
}

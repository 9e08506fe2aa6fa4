/** Collects the pages of the website: those of docs/README.md, and every file of the repository that they link to. */
import { existsSync, readdirSync, readFileSync, statSync } from 'node:fs';
import { join, posix } from 'node:path';

/** The contents of files, by their paths in the website. */
export type Files = Map<string, string | Buffer>;

export class BrokenLinkError extends Error {
  readonly code = 'BROKEN_LINK';
}

export const root = join(import.meta.dirname, '../..');

export const contents = 'docs/README.md';
const picture = /\.(png|svg|gif)$/;
/** Code has no links and no comments, so the pattern passes over it first. */
const codeCommentOrLink = /^( *)```[\s\S]*?^\1```$|`[^`\n]+`|<!--[\s\S]*?-->\n?|\]\((?![a-z]+:)([^)#\s]+)/gm;

/** Pages keep their paths, so a path in an error message is also an address of the website. */
function websitePath(path: string): string {
  return path.endsWith('.md') || picture.test(path) ? path : `${path.replaceAll('.', '-')}.md`;
}

/** @returns the file or folder that a link means. A README stands for its folder. */
function targetOf(page: string, link: string): string {
  const path = posix.join(posix.dirname(page), link).replace(/\/$/, '');
  if (!existsSync(join(root, path))) throw new BrokenLinkError(`${page} links to ${path}, which does not exist`);
  const readme = posix.join(path, 'README.md');
  return existsSync(join(root, readme)) ? readme : path;
}

/** @param reach learns each file that the page links to @returns the page without comments, and with website paths */
function convertPage(page: string, text: string, reach: (path: string) => void): string {
  return text.replaceAll(codeCommentOrLink, (match, _indent, link?: string) => {
    if (link === undefined) return match.startsWith('<!--') ? '' : match;
    const target = targetOf(page, link);
    reach(target);
    return `](/${websitePath(target)}`;
  });
}

/** A page that shows the code of a file, or the names in a folder. */
function listingOf(path: string): string {
  const place = join(root, path);
  const text = statSync(place).isDirectory() ? readdirSync(place).join('\n') : readFileSync(place, 'utf8');
  const language = posix.extname(path).slice(1);
  return `---\nsearch: false\n---\n\n# ${path}\n\n\`\`\`\`${language}\n${text.trimEnd()}\n\`\`\`\`\n`;
}

/** @param frontPage Markdown with links from the repository's root @throws {BrokenLinkError} */
export function writtenPages(frontPage: string): Files {
  const reached = new Set([contents]);
  const reach = (path: string): void => void reached.add(path);
  const files: Files = new Map([['index.md', convertPage('README.md', frontPage, reach)]]);
  for (const path of reached) {
    const place = websitePath(path);
    if (picture.test(path)) files.set(place, readFileSync(join(root, path)));
    else if (path.endsWith('.md')) files.set(place, convertPage(path, readFileSync(join(root, path), 'utf8'), reach));
    else files.set(place, listingOf(path));
  }
  return files;
}

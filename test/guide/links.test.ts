/** Links lead somewhere: to a heading that exists, and from a page of the package to a file that the package has. */
import { dirname, join } from 'node:path';
import { expect, it } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import { projectFiles } from '../tidy/source-files.ts';

/** Fenced blocks have neither links nor headings. */
const proseByPage = new Map(
  projectFiles()
    .filter(({ path }) => path.endsWith('.md'))
    .map(({ path, text }) => [path, text.replaceAll(/^( *)```[\s\S]*?^\1```$/gm, '')]),
);

const links = [...proseByPage].flatMap(([page, prose]) =>
  [...prose.matchAll(/\]\((?![a-z]+:)([^)#\s]*)(?:#([^)]*))?\)/g)].map(([, file = '', anchor]) => ({
    page,
    target: file === '' ? page : join(dirname(page), file),
    anchor,
  })),
);

/** The anchors that GitHub gives to the headings of a page. */
const anchorsOf = (page: string): readonly string[] =>
  [...(proseByPage.get(page) ?? '').matchAll(/^#+ (.*)$/gm)].map(([, heading = '']) =>
    heading
      .toLowerCase()
      .replaceAll(/[^\p{L}\p{N}_ -]/gu, '')
      .replaceAll(' ', '-'),
  );

/** npm adds the first three to those that package.json lists. */
const packaged = ['README.md', 'LICENSE', 'package.json', ...packageFile.files]
  .filter((entry) => !entry.startsWith('!'))
  .map((entry) => new RegExp(`^${entry.replaceAll('.', '\\.').replaceAll('*', '[^/]*')}(/|$)`));
const isPackaged = (path: string): boolean => packaged.some((entry) => entry.test(path));

it('every anchor in a link is a heading of its page', () => {
  const anchored = links.filter(({ anchor }) => anchor !== undefined);
  expect(anchored).not.toEqual([]);
  const faults = anchored
    .filter(({ target, anchor = '' }) => !anchorsOf(target).includes(anchor))
    .map(({ page, target, anchor }) => `${page} links to ${target}#${anchor}, which is no heading: correct the link`);
  expect(faults).toEqual([]);
});

/** The README is also the front page of the repository, so it may link to the pages for contributors. */
it('the pages in the package link only to files in the package', () => {
  const fromPackage = links.filter(({ page }) => isPackaged(page) && page !== 'README.md');
  expect(fromPackage).not.toEqual([]);
  const faults = fromPackage
    .filter(({ target }) => !isPackaged(target))
    .map(({ page, target }) => `${page} links to ${target}, which the package lacks: name the file without a link`);
  expect(faults).toEqual([]);
});

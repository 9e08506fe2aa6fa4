/** The manual of the last release, from this clone's history, and the blocks that the release's own test ran. */
import { execFileSync } from 'node:child_process';
import { lastRelease } from '../releases/fixtures.ts';
import { program } from '../servers/programs.ts';
import { root } from '../tidy/source-files.ts';
import { type Block, blocksIn, isRunHere, offlineParts, partsIn, senderOf } from './pages.ts';
import type { PageOptions } from './running-page.ts';

export interface ReleasedPage {
  readonly path: string;
  readonly blocks: readonly Block[];
  readonly runnable: readonly Block[];
  readonly options: PageOptions;
}

const read = (path: string): string =>
  execFileSync(program('git'), ['show', `${lastRelease}:${path}`], { cwd: root, encoding: 'utf8' });

const partOfPage = partsIn(read('docs/README.md'));

export const releasedPages: readonly ReleasedPage[] = ['README.md', ...partOfPage.keys()].map((path) => {
  const blocks = blocksIn(path, read(path));
  const options = { hasUsers: blocks.some(senderOf), isOffline: offlineParts.has(partOfPage.get(path) ?? 'Start') };
  return { path, blocks, runnable: blocks.filter(isRunHere), options };
});

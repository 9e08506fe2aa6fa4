/** The manuals of the releases, from this clone's history, and what each release's own test did with their blocks. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { unpackRelease } from '../releases/running.ts';
import { type Block, blocksIn, partsIn, senderOf } from './pages.ts';
import type { PageOptions } from './running-page.ts';

export interface ReleasedPage {
  readonly path: string;
  readonly blocks: readonly Block[];
  /** Those that the release's guide.test.ts ran, in order. */
  readonly runnable: readonly Block[];
  readonly options: PageOptions;
}

export interface Manual {
  readonly version: string;
  readonly pages: readonly ReleasedPage[];
  /** The sample collections, which a page uses unless it defines its own. */
  readonly sample: string;
}

/** The tags of blocks that a release left to its other tests. */
const tagsRunElsewhere = /^(proxy|replicas|vite|caddy|page|reconnect|settings|generated|accounts|hub|spoke|undo|test)$/;

const isRunnable = ({ language, tag, testNote }: Block): boolean =>
  testNote === undefined &&
  !tagsRunElsewhere.test(tag) &&
  (/^(graphql|json|text)$/.test(language) ||
    /^(collections|access)$/.test(tag) ||
    (/^(run|watch)$/.test(tag) && /^(sh|ts)$/.test(language)));

/** Blocks with these tags import other files. */
export const isTypeScript = ({ language, tag }: Block): boolean => language === 'ts' && !/^(generated|test)$/.test(tag);

/** Up to 0.2.0, a list named the blocks that other tests ran, each by a part of its text. */
async function partsRunElsewhere(source: string): Promise<readonly string[]> {
  const file = join(source, 'test/guide/elsewhere.ts');
  if (!existsSync(file)) return [];
  const { elsewhere }: { readonly elsewhere: readonly (readonly [string, string])[] } = await import(file);
  return elsewhere.map(([part]) => part);
}

export async function readManual(version: string, commit: string): Promise<Manual> {
  const source = await unpackRelease(commit);
  await using _ = { [Symbol.asyncDispose]: () => rm(source, { recursive: true }) };
  const has = (path: string) => existsSync(join(source, path));
  const read = (path: string) => readFileSync(join(source, path), 'utf8');
  // Preview 1 had all of its pages in one folder.
  const folders = has('docs/guide') ? ['docs/guide', 'docs/clients'] : ['docs'];
  const paths = folders.flatMap((folder) => readdirSync(join(source, folder)).map((name) => `${folder}/${name}`));
  const elsewhere = await partsRunElsewhere(source);
  // Since 0.3.0, operations name their senders, and offline devices run those of the first parts.
  const hasDevices = has('test/guide/offline-twin.ts');
  const parts = hasDevices ? partsIn(read('docs/README.md')) : undefined;

  function pageAt(path: string): ReleasedPage {
    const blocks = blocksIn(path, read(path));
    const runnable = blocks.filter(
      (block) => isRunnable(block) && !elsewhere.some((part) => block.text.includes(part)),
    );
    const hasUsers = hasDevices && blocks.some(senderOf);
    const isOffline = hasDevices && /^(Start|Build|Offline)$/.test(parts?.get(path) ?? 'Start');
    return { path, blocks, runnable, options: { hasUsers, isOffline } };
  }
  const pages = ['README.md', ...paths.filter((path) => path.endsWith('.md')).sort()].map(pageAt);
  return { version, pages, sample: read('collections.ts') };
}

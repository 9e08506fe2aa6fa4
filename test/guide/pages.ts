/** The fenced blocks in the pages of the guide, and of the clients. */
import { readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { root } from '../tidy/source-files.ts';

export interface Block {
  readonly page: string;
  /** The line on which the fence begins, counted from 1. */
  readonly line: number;
  /** The fence's info string consists of a language and an optional tag, which says how tests run the block. */
  readonly language: string;
  readonly tag: string;
  readonly text: string;
  /** What the comment `<!-- test: … -->` before the fence says: which other test runs the block, or why none can. */
  readonly testNote: string | undefined;
}

export const guidePages: readonly string[] = [
  'README.md',
  ...['docs/guide', 'docs/clients'].flatMap((folder) =>
    readdirSync(join(root, folder))
      .filter((name) => name.endsWith('.md'))
      .sort()
      .map((name) => `${folder}/${name}`),
  ),
];

export const readPage = (page: string): string => readFileSync(join(root, page), 'utf8');

/** @returns the part of the manual, such as Build, under which its contents list each page */
export const partsIn = (contents: string): ReadonlyMap<string, string> =>
  new Map(
    contents
      .split(/^## /m)
      .slice(1)
      .flatMap((section) => {
        const [part = ''] = section.split('\n', 1);
        return [...section.matchAll(/^- \[.+?\]\((.+?)\)/gm)].map(([, link = '']) => [posix.join('docs', link), part]);
      }),
  );

export const partOfPage = partsIn(readPage('docs/README.md'));

export const admin = 'the admin';
export const visitor = 'a visitor';

/** @returns the user whom a first line `# As ada` or `# As the admin` names */
export const senderOf = ({ language, text }: Block): string | undefined =>
  language === 'graphql' ? /^# As (the admin|a visitor|\w+)/.exec(text)?.[1] : undefined;

const fence = /^( *)```(\w*) *([\w-]*)\n([\s\S]*?)^\1```$/gm;

/** @returns the blocks of a page in order; those in list items lose the indentation of their fence */
export const blocksOf = (page: string): readonly Block[] => blocksIn(page, readPage(page));

/** Like `blocksOf`, for the text that a page had in a release. */
export function blocksIn(page: string, text: string): readonly Block[] {
  return [...text.matchAll(fence)].map(({ index, 1: indent = '', 2: language = '', 3: tag = '', 4: body = '' }) => ({
    page,
    line: text.slice(0, index).split('\n').length,
    language,
    tag,
    text: body.replaceAll(new RegExp(`^${indent}`, 'gm'), ''),
    testNote: /<!-- test: (.+) -->\s*$/.exec(text.slice(0, index))?.[1],
  }));
}

/** @throws unless the page has exactly one such block */
export function blockOf(page: string, language: string, tag = ''): Block {
  const [block, ...others] = blocksOf(page).filter((one) => one.language === language && one.tag === tag);
  if (block === undefined || others.length > 0) {
    throw new Error(`${page} has ${others.length + 1} blocks or none of ${language} ${tag}`);
  }
  return block;
}

/** @returns the GraphQL documents that the code of a block tags with `graphql`, or passes to it */
export const taggedIn = ({ text }: Block): readonly string[] =>
  [...text.matchAll(/\bgraphql\(?`([^`]*)`/g)].map(([, document = '']) => document);

/** Replaces the address of the guide's server by that of a test's server. */
export const withAddress = (text: string, url: string): string =>
  text.replaceAll(/\b(?:127\.0\.0\.1|localhost):4000\b/g, new URL(url).host);

/** The tags (the word after the language) of blocks that other tests run, such as test/guide/proxies.test.ts. */
const runElsewhere: ReadonlySet<string> = new Set([
  'proxy',
  'replicas',
  'vite',
  'caddy',
  'next',
  'page',
  'reconnect',
  'settings',
  'generated',
  'accounts',
  'hub',
  'spoke',
  'undo',
  'test',
]);

export const isRunElsewhere = ({ tag, testNote }: Block): boolean => runElsewhere.has(tag) || testNote !== undefined;

/** Whether guide.test.ts runs the block. */
export const isRunHere = (block: Block): boolean =>
  !isRunElsewhere(block) &&
  (/^(graphql|json|text)$/.test(block.language) ||
    /^(collections|access|env)$/.test(block.tag) ||
    (/^(run|watch)$/.test(block.tag) && /^(sh|ts)$/.test(block.language)));

/** Blocks with these tags import other files: see test/clients/typed.test.ts and test/guide/testing.test.ts. */
export const isTypeScript = ({ language, tag }: Block): boolean => language === 'ts' && !/^(generated|test)$/.test(tag);

/** An offline device runs the operations of these parts too. */
export const offlineParts: ReadonlySet<string> = new Set(['Start', 'Build', 'Offline', 'Recipes']);

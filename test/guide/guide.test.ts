/** Runs every block of the README and of the guide as a reader would. Other tests run the few exceptions. */
import { existsSync } from 'node:fs';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';
import {
  blocksOf,
  guidePages,
  isRunElsewhere,
  isRunHere,
  isTypeScript,
  offlineParts,
  partOfPage,
  senderOf,
} from './pages.ts';
import { RunningPage } from './running-page.ts';

const partsForApps: ReadonlySet<string> = new Set([...offlineParts, 'Clients', 'Coming from']);

describe.each(guidePages)('%s', (page) => {
  const blocks = blocksOf(page);
  const part = partOfPage.get(page) ?? 'Start';
  const running = new RunningPage({ hasUsers: blocks.some(senderOf), isOffline: offlineParts.has(part) });
  afterAll(() => running[Symbol.asyncDispose]());

  it('has no block that no test runs', () => {
    const unrun = blocks.filter((block) => !(isRunHere(block) || isTypeScript(block) || isRunElsewhere(block)));
    expect(unrun.map(({ line, language, tag }) => `line ${line}: ${language} ${tag}`)).toEqual([]);
  });

  for (const [index, block] of blocks.entries()) {
    if (!isRunHere(block)) continue;
    it(`runs the ${block.language} block of line ${block.line}`, async () => {
      await running.run(block);
      const next = blocks[index + 1];
      const showsErrors = next?.language === 'json' && next.text.includes('"errors"');
      if (block.language === 'graphql' && !showsErrors) expect(running.errors).toBeUndefined();
    });
  }
});

const pagesForApps = guidePages.filter((page) => partsForApps.has(partOfPage.get(page) ?? 'Start'));

it.each(pagesForApps)('%s runs under the default options', (page) => {
  const blocks = blocksOf(page);
  const definitions = blocks.filter(({ tag }) => tag === 'collections');
  const others = definitions.filter(({ text }) => /\b(generic|nonNull|readDefaults): /.test(text));
  expect(others.map(({ line }) => `line ${line} sets an option that apps leave out`)).toEqual([]);

  const first = blocks.filter(isRunHere).find(({ language, tag }) => language === 'graphql' || tag === 'collections');
  expect(first?.language, 'the page defines its collections before its first operation').not.toBe('graphql');
});

it('the tests that the pages name exist', () => {
  const tests = guidePages.flatMap(blocksOf).flatMap(({ testNote }) => testNote?.match(/test\/\S+\.ts/g) ?? []);
  expect(tests).not.toEqual([]);
  expect(tests.filter((file) => !existsSync(join(root, file)))).toEqual([]);
});

/**
 * Each block is a module in a folder beside the examples, where the compiler finds the packages of the examples.
 * GUIDE_PAGES is a pattern that chooses pages.
 */
it('the TypeScript of the guide passes the type checker', { timeout: 120_000 }, async () => {
  const folder = await mkdtemp(join(root, 'examples/.guide-'));
  try {
    const chosen = new RegExp(process.env.GUIDE_PAGES ?? '');
    const pages = guidePages.filter((page) => chosen.test(page));
    const blocks = pages.flatMap(blocksOf).filter(isTypeScript);
    expect(blocks.length).toBeGreaterThan(0);
    for (const { page, line, text } of blocks) {
      const name = `${page.replace(/^.*\//, '').replace('.md', '')}-line-${line}.ts`;
      await writeFile(join(folder, name), text.includes('import ') ? text : `${text}\nexport {};\n`);
    }
    const compilerOptions = { noUnusedLocals: false };
    const configuration = { extends: '../../tsconfig.json', compilerOptions, include: ['*.ts'], exclude: [] };
    await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(configuration));
    expect(await compilerErrors(folder)).toBe('');
  } finally {
    await rm(folder, { recursive: true });
  }
});

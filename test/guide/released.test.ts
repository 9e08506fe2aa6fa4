/** Programs keep working: the examples in the manual of the last release run on today's code, with the answers shown. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, describe, expect, it } from 'vitest';
import { createApp, installMilliseconds, run } from '../package/installed.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';
import { type Block, isTypeScript } from './pages.ts';
import { releasedPages } from './released-manual.ts';
import { RunningPage } from './running-page.ts';

interface Difference {
  readonly page: string;
  /** A part of a block. */
  readonly shown: string;
  readonly today: string;
  /** The upgrade step, or why no program is affected. Any other difference breaks programs. */
  readonly reason: string;
}

const differences: readonly Difference[] = [
  {
    page: 'docs/clients/files.md',
    shown: 'api: { generic: false, nonNull: true }',
    today: 'api: { generic: false, nonNull: true, generated: true }',
    reason: 'An app whose typeDefs define a root type must choose.',
  },
  {
    page: 'docs/guide/bring-your-server.md',
    shown: '{ title: string(), author, score',
    today: "{ title: string(), author: string({ onCreate: claim('sub'), read: [] }), score",
    reason: 'Devices got the author, which the SDL hides. Such a field needs a rule.',
  },
  {
    page: 'docs/guide/older-releases.md',
    shown: "collection('Order', { total: int() }) }",
    today: "collection('Order', { total: int() }) }, { api: { generic: true } }",
    reason: 'An app whose users call the generic API must turn it on.',
  },
];

function asOfToday(block: Block): Block {
  const known = differences.filter(({ page }) => page === block.page);
  return { ...block, text: known.reduce((text, { shown, today }) => text.replace(shown, () => today), block.text) };
}

const allBlocks = releasedPages.flatMap(({ blocks }) => blocks);

describe.each(releasedPages.filter(({ runnable }) => runnable.length > 0))('$path', ({ blocks, runnable, options }) => {
  const running = new RunningPage(options);
  afterAll(() => running[Symbol.asyncDispose]());

  it.each(runnable)('runs the $language block of line $line', async (block) => {
    await running.run(asOfToday(block));
    const next = blocks[blocks.indexOf(block) + 1];
    const showsErrors = next?.language === 'json' && next.text.includes('"errors"');
    if (block.language === 'graphql' && !showsErrors) expect(running.errors).toBeUndefined();
  });
});

it('each difference is that of one block', () => {
  const blocksWith = ({ page, shown }: Difference) =>
    allBlocks.filter((block) => block.page === page && block.text.includes(shown));

  expect(differences.filter((difference) => blocksWith(difference).length !== 1)).toEqual([]);
});

it('the tests of the page on testing pass', { timeout: installMilliseconds }, async () => {
  const blocks = allBlocks.filter(({ page }) => page === 'docs/guide/testing.md');
  const textOf = (tag: string) => blocks.flatMap((block) => (block.tag === tag ? block.text : [])).join('\n');
  await using app = await createApp({
    'package.json': '{ "type": "module" }',
    'collections.ts': textOf('collections'),
    'guide.test.ts': textOf('test'),
  });
  const vitest = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--testTimeout=100000', '--no-cache'];

  const { stdout } = await run(process.execPath, vitest, { cwd: app.path, env: { NO_COLOR: '1' } });

  expect(stdout).toContain(`Tests  ${textOf('test').match(/^it\(/gm)?.length} passed`);
});

it('the TypeScript of the manual passes the type checker', { timeout: 300_000 }, async () => {
  const folder = await mkdtemp(join(root, 'examples/.guide-'));
  await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  const modules = allBlocks.filter(isTypeScript).map(asOfToday);
  for (const { page, line, text } of modules)
    await writeFile(join(folder, `${basename(page, '.md')}-line-${line}.ts`), `${text}\nexport {};\n`);
  const compilerOptions = { noUnusedLocals: false };
  const configuration = { extends: '../../tsconfig.json', compilerOptions, include: ['*.ts'], exclude: [] };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(configuration));

  expect(modules).not.toEqual([]);
  expect(await compilerErrors(folder)).toBe('');
});

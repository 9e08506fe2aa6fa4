/** Programs keep working: the examples in the manual of each release run on today's code, with the answers shown. */
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import { createApp, installMilliseconds, run } from '../package/installed.ts';
import { compilerErrors } from '../servers/compiler.ts';
import type { EmbeddedServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import type { Block } from './pages.ts';
import { isTypeScript, type Manual, type ReleasedPage, readManual } from './released-manuals.ts';
import { importSample, RunningPage } from './running-page.ts';

const firstPreview = await readManual('Preview 1', '193dced');
const manuals = [
  await readManual('Preview 2', '2786244'),
  await readManual('0.1.0', '1d97a457'),
  await readManual('0.2.0', '0697735b'),
  await readManual('0.3.0', '9fcc75e0'),
];

interface Difference {
  readonly version: string;
  readonly page: string;
  /** A part of a block. */
  readonly shown: string;
  readonly today: string;
  /** Only an addition, a corrected wrong result or the wording of a message may differ. All else is a break. */
  readonly reason: string;
}

/** A program that parses a response is not affected. Since 0.1.0, programs rely on the member. */
const addedToken = 'A response has the further member extensions.causality, beside all that it had.';
const token = '"extensions":{"causality":{"token":"…"}}';

const differences: readonly Difference[] = [
  {
    version: 'Preview 2',
    page: 'docs/clients/graphql-sse.md',
    shown: '{"cca2":"IS"}}}}',
    today: `{"cca2":"IS"}}},${token}}`,
    reason: addedToken,
  },
  {
    version: 'Preview 2',
    page: 'docs/guide/clients.md',
    shown: '{"common":"Iceland"}}}}',
    today: `{"common":"Iceland"}}},${token}}`,
    reason: addedToken,
  },
  {
    version: 'Preview 2',
    page: 'docs/guide/clients.md',
    shown: `{"visits":1}}}}
{"data":{"updateCountry":{"country":{"visits":2}}}}
{"data":{"updateCountry":{"country":{"visits":2}}},"extensions":{"idempotency":{"replayed":true}}}`,
    today: `{"visits":1}}},"extensions":{"causality":{…}}}
{"data":{"updateCountry":{"country":{"visits":2}}},"extensions":{"causality":{…}}}
{"data":{"updateCountry":{"country":{"visits":2}}},"extensions":{"causality":{…},"idempotency":{"replayed":true}}}`,
    reason: addedToken,
  },
  {
    version: 'Preview 2',
    page: 'docs/guide/first-app.md',
    shown: '{"text":"Buy milk"}]}}}',
    today: `{"text":"Buy milk"}]}},${token}}`,
    reason: addedToken,
  },
  {
    version: 'Preview 2',
    page: 'docs/guide/queries.md',
    shown: '{"cca2":"IS"}}},{"data":{"country":{"cca2":"NO"}}}]',
    today: `{"cca2":"IS"}},${token}},{"data":{"country":{"cca2":"NO"}},${token}}]`,
    reason: addedToken,
  },
];

function asOfToday(version: string, block: Block): Block {
  const known = differences.filter((one) => one.version === version && one.page === block.page);
  return { ...block, text: known.reduce((text, { shown, today }) => text.replace(shown, () => today), block.text) };
}

const blocksAt = ({ pages }: Manual, page: string): readonly Block[] =>
  pages.find(({ path }) => path === page)?.blocks ?? [];

/** @param part of the text of one block of Preview 1 */
function previewBlock(part: string): Block {
  const [block, other] = firstPreview.pages.flatMap(({ blocks }) => blocks).filter(({ text }) => text.includes(part));
  if (block === undefined || other !== undefined) throw new Error(`not exactly one block has ${part}`);
  return block;
}

const testingPage = 'docs/guide/testing.md';

const examplesOf = ({ runnable, options }: ReleasedPage): string =>
  JSON.stringify([options, runnable.map(({ language, tag, text }) => [language, tag, text])]);

/** A page runs once, in the last release that has the same examples. */
function pagesToRun(manual: Manual): readonly ReleasedPage[] {
  const later = new Set(manuals.slice(manuals.indexOf(manual) + 1).flatMap(({ pages }) => pages.map(examplesOf)));
  return manual.pages.filter((page) => page.runnable.length > 0 && !later.has(examplesOf(page)));
}

describe.each(manuals)('The manual of $version', (manual) => {
  describe.each(pagesToRun(manual))('$path', ({ blocks, runnable, options }) => {
    const running = new RunningPage(options);
    afterAll(() => running[Symbol.asyncDispose]());

    it.each(runnable)('runs the $language block of line $line', async (block) => {
      await running.run(asOfToday(manual.version, block));
      const next = blocks[blocks.indexOf(block) + 1];
      const showsErrors = next?.language === 'json' && next.text.includes('"errors"');
      if (block.language === 'graphql' && !showsErrors) expect(running.errors).toBeUndefined();
    });
  });
});

it('each difference is that of one block', () => {
  const blocksWith = ({ version, page, shown }: Difference) =>
    manuals
      .filter((manual) => manual.version === version)
      .flatMap((manual) => blocksAt(manual, page))
      .filter(({ text }) => text.includes(shown));

  expect(differences.filter((difference) => blocksWith(difference).length !== 1)).toEqual([]);
});

/**
 * Its blocks have no tags and show no answers, so its tour has the answers that its own test expected. Of 38 blocks, 14
 * run, and two are only type-checked. The others show formats, or start and administer servers.
 */
describe('The manual of Preview 1', () => {
  const running = new RunningPage();
  let server: EmbeddedServer;
  beforeAll(async () => {
    server = await running.open(firstPreview.sample);
    await importSample(server);
  });
  afterAll(() => running[Symbol.asyncDispose]());

  const show = (name: string) => server.run(previewBlock(name).text);
  const flag = join(root, 'node_modules/world-countries/data/isl.svg');
  /** Runs a block, and compares its output, or its answer if that is an object. */
  async function expectOf(block: Block, shown: string | object): Promise<void> {
    await running.run(block);
    const isText = typeof shown === 'string';
    await running.run({ ...block, language: isText ? 'text' : 'json', text: isText ? shown : JSON.stringify(shown) });
  }
  /** Some commands read or write files in the working folder. */
  const inOwnFolder = (block: Block, after = ''): Block => ({
    ...block,
    tag: 'run',
    text: `cd "$(dirname "$0")"\ncp '${flag}' flag.svg\n${block.text}${after}`,
  });

  it('filters, sorts and pages', async () => {
    const nodes = [{ _id: 'RUS' }, { _id: 'UKR' }, { _id: 'FRA' }];
    expect(await show('query Largest')).toMatchObject({
      countries: { totalCount: 53, nodes, pageInfo: { hasNextPage: true } },
    });
    expect(await show('query Icelandic')).toMatchObject({
      documents: { nodes: [{ _id: 'ISL', official: 'Ísland', value: { cca3: 'ISL' } }] },
    });
  });

  it('watches, and sees a write arrive', async () => {
    const subscription = previewBlock('subscription Visited');
    await expectOf(subscription, { data: { countries: { initial: true, nodes: [] } } });

    await show('mutation Visit');

    const countries = { initial: false, nodes: [{ visits: 1 }], inserted: [{ index: 0, node: { _id: 'ISL' } }] };
    await running.run({
      ...subscription,
      language: 'json',
      tag: 'event',
      text: JSON.stringify({ data: { countries } }),
    });
  });

  it('uploads a flag, attaches it, and downloads it', async () => {
    const id = 'attachment_4dc7415bda2a354f0d8e6026f28304104826ba8fe59919c8ca89997721f458ad';
    const flagImage = { url: `/attachments/${id}`, filename: 'isl.svg', contentType: 'image/svg+xml' };

    await expectOf(previewBlock('0=@node_modules'), `{"uploadAttachment":{"id":"${id}","url":"${flagImage.url}"}}`);
    expect(await show('mutation Flag')).toMatchObject({ updateCountry: { country: { flagImage } } });
    await running.run(inOwnFolder(previewBlock('curl -O'), `cmp flag.svg ${id}`));
  });

  it('asks a replica of its peers, and writes what would conflict', async () => {
    expect(await show('query Agree')).toMatchObject({ countries: { totalCount: 250 }, replica: { connected: true } });
    await show('mutation OnA');
    await show('mutation OnB');
    expect(await show('query Merged')).toMatchObject({ document: { greeting: 'Halló', visits: 4, conflicts: [] } });
  });

  it('subscribes by graphql-ws and by server-sent events', async () => {
    await expectOf({ ...previewBlock("from 'graphql-ws'"), tag: 'watch' }, 'documents: {…nodes: […token:');
    await expectOf({ ...previewBlock('curl -N'), tag: 'watch' }, 'event: next\n{"document":{"initial":true,…"Ísland"');
  });

  it('uploads in both ways', async () => {
    const output = '"filename":"flag.svg"\n{"data":{"uploadAttachment":{"id":"attachment_';
    await expectOf(inOwnFolder(previewBlock('The bytes alone')), output);
  });
});

describe.each(manuals.filter((manual) => blocksAt(manual, testingPage).length > 0))('In $version', (manual) => {
  it(`the tests of ${testingPage} pass`, { timeout: installMilliseconds }, async () => {
    const blocks = blocksAt(manual, testingPage);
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
});

/** A release left the other blocks to other tests, as they need Redis, a proxy, a spoke, a browser or files. */
it('so many blocks of each manual are run', () => {
  const isRun = (page: ReleasedPage, block: Block) =>
    page.runnable.includes(block) || (page.path === testingPage && block.tag === 'test');
  function countsOf({ version, pages }: Manual) {
    const counts = { version, run: 0, onlyTypeChecked: 0, notRun: 0 };
    for (const page of pages) {
      for (const block of page.blocks) {
        if (isRun(page, block)) counts.run += 1;
        else if (isTypeScript(block)) counts.onlyTypeChecked += 1;
        else counts.notRun += 1;
      }
    }
    return counts;
  }

  expect(manuals.map(countsOf)).toEqual([
    { version: 'Preview 2', run: 136, onlyTypeChecked: 13, notRun: 55 },
    { version: '0.1.0', run: 239, onlyTypeChecked: 34, notRun: 81 },
    { version: '0.2.0', run: 279, onlyTypeChecked: 51, notRun: 95 },
    { version: '0.3.0', run: 198, onlyTypeChecked: 53, notRun: 138 },
  ]);
});

it('the TypeScript of all manuals passes the type checker', { timeout: 300_000 }, async () => {
  const folder = await mkdtemp(join(root, 'examples/.guide-'));
  await using _ = { [Symbol.asyncDispose]: () => rm(folder, { recursive: true }) };
  const modules = new Map<string, string>();
  for (const { version, pages } of manuals) {
    for (const block of pages.flatMap(({ blocks }) => blocks).filter(isTypeScript))
      modules.set(asOfToday(version, block).text, `${version}-${basename(block.page, '.md')}-line-${block.line}`);
  }
  // The third of these goes on with the client of the second.
  const ofPreview = blocksAt(firstPreview, 'docs/clients.md').filter(isTypeScript);
  modules.set(ofPreview.map(({ text }) => text).join('\n'), `${firstPreview.version}-clients`);
  for (const [text, name] of modules) await writeFile(join(folder, `${name}.ts`), `${text}\nexport {};\n`);
  const compilerOptions = { noUnusedLocals: false };
  const configuration = { extends: '../../tsconfig.json', compilerOptions, include: ['*.ts'], exclude: [] };
  await writeFile(join(folder, 'tsconfig.json'), JSON.stringify(configuration));

  expect(await compilerErrors(folder)).toBe('');
});

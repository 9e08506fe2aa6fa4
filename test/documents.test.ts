/** The documentation lists exactly the pages, commands, metrics, folders and other things that exist. */
import { existsSync, readdirSync, readFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { Registry } from 'prom-client';
import { expect, it } from 'vitest';
import { openStore } from '../replica/store/store.ts';
import { addSnapshotMetrics } from '../server/telemetry/snapshot-metrics.ts';
import { startNode } from './cli/start-script.ts';
import { guidePages } from './guide/pages.ts';
import { openServer } from './servers/tideline.ts';
import { folders } from './tidy/folders.ts';
import { isCode, isTest, projectFiles, root } from './tidy/source-files.ts';

const read = (file: string) => readFileSync(join(root, file), 'utf8');
const allMatches = (text: string, pattern: RegExp) =>
  [...new Set([...text.matchAll(pattern)].map((match) => match[1] ?? ''))].sort();

it('docs/internals/architecture.md links to every page for contributors, except the decision records', () => {
  const pages = projectFiles()
    .map(({ path }) => path)
    .filter((path) => /^docs\/(?!README|internals\/architecture|guide\/|clients\/|decisions\/\d).*\.md$/.test(path));
  const index = read('docs/internals/architecture.md');
  expect(pages).toContain('docs/glossary.md');
  expect(pages.filter((page) => !index.includes(`](${posix.relative('docs/internals', page)})`))).toEqual([]);
});

it('every page that a message, a comment or a file of settings names exists', () => {
  // The tests of earlier releases name the pages that those releases had.
  const named = projectFiles()
    .filter(({ path }) => !path.endsWith('.md') && !/^test\/(releases\/|guide\/released)/.test(path))
    .flatMap(({ path, text }) => allMatches(text, /\b(docs\/[\w/-]+\.md)\b/g).map((page) => ({ path, page })));
  expect(named).not.toEqual([]);
  expect(named.filter(({ page }) => !existsSync(join(root, page)))).toEqual([]);
});

it('the pages for users show no rule numbers', () => {
  // Amazon S3 and the engine V8 only look like rules.
  const faults = guidePages.flatMap((page) =>
    allMatches(read(page), /(?<!U\+)\b(?!S3\b|V8\b)([A-Z]\d{1,3})\b/g).map(
      (number) => `${page} shows ${number}: describe the behaviour, and keep the number in docs/internals`,
    ),
  );
  expect(faults).toEqual([]);
});

it('docs/guide/command-line.md lists exactly the commands that tideline --help offers', async () => {
  const { stdout } = await startNode(join(root, 'cli/main.ts'), '--help').ended;
  const table = stdout.split('\n\n').find((section) => section.startsWith('Commands:')) ?? '';
  const commands = allMatches(table, /^ {2}([a-z-]+)/gm).filter((name) => name !== 'help');

  expect(commands).toContain('serve');
  expect(allMatches(read('docs/guide/command-line.md'), /(?:^\||,) `tideline ([a-z-]+)`/gm)).toEqual(commands);
});

it('docs/guide/metrics.md lists exactly the metrics that a server registers', async () => {
  await using server = await openServer();
  const served = await (await fetch(`${server.url}/metrics`)).text();
  // Only a store in Redis has a memory limit, and with it the metrics of snapshots. This suite has no Redis.
  const withRedis = new Registry();
  const store = await openStore({ folder: join(server.dataFolder, 'other-store') });
  try {
    await store.replica.ready;
    addSnapshotMetrics([withRedis], { ...store, memoryLimit: { read: () => 0 } });
    const registered = allMatches(served + (await withRedis.metrics()), /^# TYPE (tideline_\w+)/gm);

    expect(registered).toContain('tideline_ready');
    expect(allMatches(read('docs/guide/metrics.md'), /`(tideline_\w+)`/g)).toEqual(registered);
  } finally {
    await store.close();
  }
});

it('docs/internals/architecture.md lists every top-level folder in order, with a file to read first', () => {
  const rows = [...read('docs/internals/architecture.md').matchAll(/^\| `([^`]+\/[^`]*)` +\| .* \| `([^`]+)` +\|$/gm)];
  expect(rows.map((row) => row[1])).toEqual([...new Set(folders.map(({ path }) => `${path.split('/')[0]}/`))]);
  expect(rows.filter(([, folder = '', first = '']) => !first.startsWith(folder))).toEqual([]);
});

it('docs/glossary.md defines each term once, and its names exist in the code', () => {
  const rows = [...read('docs/glossary.md').matchAll(/^\| \*\*(.+?)\*\* +\| .*? \| (.*?) \|/gm)];
  const terms = rows.map((row) => row[1]);
  expect(terms).toContain('causal context');
  expect(terms).toEqual([...new Set(terms)]);
  const code = projectFiles().filter((file) => isCode(file) && !isTest(file));
  const isThere = (name: string) => code.some(({ path, text }) => path.startsWith(name) || text.includes(name));
  const names = rows.flatMap(([, term, here = '']) =>
    [...here.matchAll(/`([^`]+)`/g)].map(([, name = '']) => ({ term, name })),
  );
  expect(names.filter(({ name }) => !isThere(name))).toEqual([]);
});

it('docs/decisions/README.md lists every record with its title', () => {
  const records = readdirSync(join(root, 'docs/decisions')).filter((name) => /^\d{4}-.*\.md$/.test(name));
  const titles = records.map((name) => `${name} ${read(`docs/decisions/${name}`).split('\n', 1)[0]}`);
  const listed = [...read('docs/decisions/README.md').matchAll(/^\| \[(\d{4})\]\((.+?)\) (.+?) +\|/gm)];
  expect(listed.map(([, number, name, title]) => `${name} # ${Number(number)}. ${title}`)).toEqual(titles.sort());
});

it('every section that a comment refers to exists', () => {
  const named = projectFiles()
    .filter(isCode)
    .flatMap(({ path, text }) =>
      [...text.matchAll(/(docs\/[\w/-]+\.md), section "([^"\n]+)"/g)].map(([, page = '', section = '']) => ({
        path,
        page,
        section,
      })),
    );
  expect(named).not.toEqual([]);
  expect(named.filter(({ page, section }) => !read(page).match(new RegExp(`^#+ ${section}$`, 'm')))).toEqual([]);
});

it('CONTRIBUTING.md names only files that exist in its commands', () => {
  const commands = [...read('CONTRIBUTING.md').matchAll(/`((?:npx|node|npm|[A-Z_]+=\S+ )[^`]*)`/g)];
  const named = commands.flatMap(([, command = '']) => command.match(/\b(?:test|scripts)\/[\w/.-]+/g) ?? []);
  expect(named).toContain('scripts/cli.js');
  expect(named.filter((path) => !existsSync(join(root, path)))).toEqual([]);
});

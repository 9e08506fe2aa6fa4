/** The tests of docs/guide/testing.md, as a reader runs them: on the installed package, with Vitest's defaults. */
import { readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { createApp, emptyFolder, installed, installMilliseconds, run } from '../package/installed.ts';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';
import { blockOf, blocksOf } from './pages.ts';

beforeAll(installed, installMilliseconds);

const page = 'docs/guide/testing.md';
const tests = blocksOf(page)
  .filter(({ tag }) => tag === 'test')
  .map(({ text }) => text)
  .join('\n');
const files = {
  'package.json': '{ "type": "module" }',
  'collections.ts': blockOf(page, 'ts', 'collections').text,
};

it('The tests of the guide pass without a word, whatever the settings of the folder are', async () => {
  await using app = await createApp({ ...files, 'guide.test.ts': tests, '.env': 'REDIS_URL=wrong\nDATA_DIR=data' });
  const vitest = [join(root, 'node_modules/vitest/vitest.mjs'), 'run', '--testTimeout=100000', '--no-cache'];

  const { stdout, stderr } = await run(process.execPath, vitest, {
    cwd: app.path,
    env: { NO_COLOR: '1', REDIS_URL: 'wrong' },
  });

  expect(stdout).toContain(`Tests  ${tests.match(/^it\(/gm)?.length} passed`);
  expect(stdout).not.toContain('stdout |');
  expect(stderr).toBe('');
  expect(await readdir(app.path)).not.toContain('data');
});

it('The tests of the guide pass the type checker, which knows the names in a scope', async () => {
  const compilerOptions = {
    ...{ target: 'esnext', module: 'nodenext', strict: true, exactOptionalPropertyTypes: true, skipLibCheck: true },
    ...{
      noEmit: true,
      allowImportingTsExtensions: true,
      paths: { vitest: [join(root, 'node_modules/vitest/dist/index.d.ts')] },
    },
  };
  const wrong = "await (await createTestSite({ collections })).admin.device({ sync: [{ collection: 'jbos' }] });";
  await using app = await createApp({
    ...files,
    'guide.test.ts': tests + wrong,
    'tsconfig.json': JSON.stringify({ compilerOptions }),
  });

  const errors = await compilerErrors(app.path);

  expect(errors.match(/^\S+\(\d+/gm), errors).toEqual([`guide.test.ts(${tests.split('\n').length}`]);
});

it('A closed site leaves no file, and nothing that keeps Node running', async () => {
  const script = `import { collection, schedule, defineCollections, sink, string } from 'tideline';
    import { createTestSite } from 'tideline/testing';
    const sinks = { log: sink({ collections: ['jobs'], handle() {} }) };
    const schedules = { daily: schedule('@daily', () => {}) };
    const site = await createTestSite({ collections: defineCollections({ jobs: collection('Job', { title: string() }) }, { sinks, schedules }) });
    const sync = [{ collection: 'jobs' }];
    const [online, offline] = [await site.admin.device({ sync }), await site.admin.device({ sync })];
    await offline.goOffline();
    for (const device of [offline, online]) await device.execute('mutation { removeJob(id: "j") { __typename } }');
    await site.close();
    console.log(process.getActiveResourcesInfo().filter((kind) => /Timeout|TCP/.test(kind)));`;
  await using app = await createApp({ 'script.mjs': script });
  await using temporary = await emptyFolder();

  const output = await run(process.execPath, ['script.mjs'], { cwd: app.path, env: { TMPDIR: temporary.path } });

  expect(output).toEqual({ stdout: '[]\n', stderr: '' });
  expect(await readdir(temporary.path)).toEqual([]);
});

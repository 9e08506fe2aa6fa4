import { readFileSync } from 'node:fs';
import { isBuiltin } from 'node:module';
import { describe, expect, it } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import configuration from '../../vitest.config.ts';
import { importsOf, isCode, projectFiles, withoutComments } from '../tidy/source-files.ts';
import { watchProcess } from './process-state.ts';
import { reachedFrom, sortIntoSuites } from './suites.ts';
import { alwaysInAll, alwaysQuick, budgetSeconds, tiersOf } from './tiers.ts';
import { longestFirst, secondsOf, timesIn } from './times.ts';

describe('a test file', () => {
  const helpers = [
    { path: 'test/servers/redis.ts', text: "import './programs.ts';" },
    { path: 'test/servers/bucket.ts', text: "import './programs.ts';" },
    { path: 'test/site.ts', text: "import './servers/redis.ts';" },
    { path: 'test/world/time.ts', text: `${'vi'}.useFakeTimers();` },
    { path: 'test/clock.ts', text: `${'vi'}.useFakeTimers();` },
  ];

  it.each([
    ['test/a.test.ts', '', 'quick'],
    ['test/simulation/simulation.test.ts', '', 'slow'],
    ['test/a.test.ts', "import './site.ts';", 'redis'],
    ['test/a.test.ts', "import './site.ts';\nimport './servers/bucket.ts';", 'programs'],
    ['test/clients/a.test.ts', '', 'programs'],
    ['test/images/a.test.ts', "import '../servers/bucket.ts';", 'images'],
  ])('%s with %j is in the suite %s', (path, text, suite) => {
    expect([...sortIntoSuites([...helpers, { path, text }])]).toMatchObject([[path, { suite }]]);
  });

  // In pieces, or this file would need a process of its own.
  it.each([
    ["import './clock.ts';", true],
    ["import './site.ts';\nimport './clock.ts';", true],
    [`${'vi'}.spyOn(Date, 'now');`, false],
    [`${'vi'}.spyOn(Plan.prototype, 'execute');`, false],
    ["import './world/time.ts';", false],
    ["vi.stubGlobal('fetch', counted);", false],
    ['globalThis.fetch = counted;', true],
    ["import 'fake-indexeddb/auto';", true],
    [`${'vi'}.spyOn(store, 'get');`, false],
    [`${'vi'}.stubEnv('PORT', '1');`, false],
  ])('with %j needs a process of its own: %s', (text, isIsolated) => {
    const path = 'test/a.test.ts';
    expect(sortIntoSuites([...helpers, { path, text }]).get(path)).toMatchObject({ isIsolated });
  });
});

it.each([
  ['test/a.test.ts', false, ['all']],
  ['test/a.test.ts', true, ['all', 'release']],
  ['test/package/create.test.ts', false, ['all']],
  ['test/package/next.test.ts', false, ['release']],
])('%s, random: %s, is in the tiers %j', (path, isRandom, tiers) => {
  expect(tiersOf(path, isRandom)).toEqual(tiers);
});

describe('recorded times', () => {
  it('come from the files of a log that passed whole', () => {
    const log = [
      ' ✓ |quick| test/a.test.ts (3 tests) 2600ms',
      ' \u001b[32m✓\u001b[39m  redis  test/b.test.ts \u001b[2m(1 test)\u001b[22m 40ms',
      ' ✓ |quick| test/c.test.ts (3 tests | 2 skipped) 9000ms',
      ' ❯ |quick| test/d.test.ts (3 tests | 1 failed) 9000ms',
    ];
    expect(timesIn(log.join('\n'))).toEqual({ 'test/a.test.ts': 2, 'test/b.test.ts': 0 });
  });

  it('put the longest files first, and keep the files of a project together', () => {
    const files = [
      { project: 'a', seconds: 5 },
      { project: 'b', seconds: 1 },
      { project: 'a', seconds: 7 },
      { project: 'b', seconds: 9 },
    ];
    expect(longestFirst(files).map(({ seconds }) => seconds)).toEqual([9, 1, 7, 5]);
  });
});

it.each(['setTimeout', 'fetch', 'indexedDB'])('a change of the global %s is noticed until it is undone', (name) => {
  const changes = watchProcess();
  const original = Object.getOwnPropertyDescriptor(globalThis, name);

  Object.defineProperty(globalThis, name, { value: {}, configurable: true });
  const noticed = changes();
  if (original) Object.defineProperty(globalThis, name, original);
  else Reflect.deleteProperty(globalThis, name);

  expect([noticed, changes()]).toEqual([[name], []]);
});

describe('the suites of this repository', () => {
  const files = projectFiles().filter(isCode);
  const suites = sortIntoSuites(files);

  it('put every test file of the tier into exactly one project of Vitest', () => {
    const included = (configuration.test?.projects ?? []).flatMap((project) =>
      typeof project === 'object' && 'test' in project ? (project.test?.include ?? []) : [],
    );
    // The tests of templates and examples run in their own projects, which test/package and test/browser start.
    // Those of images have a project only under `.ci/run images`.
    const all = files
      .map(({ path }) => path)
      .filter((path) => /^(?!create-tideline\/|examples\/|test\/images\/).*\.test\.ts$/.test(path))
      .filter((path) => suites.get(path)?.tiers.some((tier) => tier === (process.env.TEST_TIER || tier)));
    expect(included.toSorted()).toEqual(all.toSorted());
  });

  it('list only files as always quick that exist and need only Node', () => {
    expect(alwaysQuick.filter((path) => suites.get(path)?.suite !== 'quick')).toEqual([]);
  });

  it('have a file for each filter of the core tier, and for each path that is always in `all`', () => {
    const script = readFileSync(new URL('../../.ci/run', import.meta.url), 'utf8');
    const filters = /^core_tests=\(([^)]*)\)/m.exec(script)?.[1]?.match(/test\/\S+/g);
    const paths = [...suites].flatMap(([path, { tiers }]) => (tiers.includes('all') ? path : []));
    expect(filters?.concat(alwaysInAll).filter((filter) => !paths.some((path) => path.startsWith(filter)))).toEqual([]);
  });

  it('keep the recorded times of `all` within its budget', () => {
    const seconds = [...suites].flatMap(([path, { tiers }]) => (tiers.includes('all') ? secondsOf(path) : []));
    expect(seconds.reduce((sum, one) => sum + one)).toBeLessThanOrEqual(budgetSeconds);
  });

  describe('that need only Node', () => {
    const imports = new Map(files.map((file) => [file.path, importsOf(file).files]));
    const tests = [...suites].filter(([, { suite }]) => suite === 'quick' || suite === 'slow');
    const reached = new Set(tests.flatMap(([path]) => [...reachedFrom(path, imports)]));
    const used = files.filter(({ path }) => reached.has(path));

    it('reach no helper that needs a program, and have no program on PATH', () => {
      expect(reached).toContain('test/servers/tideline.ts');
      expect(reached).not.toContain('test/servers/programs.ts');
      expect(process.env.PATH).toBe('/only-node');
    });

    it('import only packages that `npm ci` installs', () => {
      const { name, dependencies, devDependencies, optionalDependencies, peerDependencies, peerDependenciesMeta } =
        packageFile;
      const installed = [
        name,
        ...Object.keys(peerDependencies).filter((peer) => !(peer in peerDependenciesMeta)),
        ...Object.keys({ ...dependencies, ...devDependencies, ...optionalDependencies }),
      ];
      const faults = used.flatMap((file) =>
        // An import of types loads nothing.
        importsOf({ ...file, text: file.text.replaceAll(/^import type [^;]*;/gm, '') })
          .packages.filter((imported) => !isBuiltin(imported) && !installed.includes(imported))
          .map((imported) => `${file.path} imports ${imported}: move the test that reaches it to test/clients/`),
      );
      expect(faults).toEqual([]);
    });

    it('do not read /proc, which macOS lacks', () => {
      const readers = used.filter(
        (file) => file.path.startsWith('test/') && /\bread\w+\(['`]\/proc\//.test(withoutComments(file)),
      );
      expect(readers.map(({ path }) => path)).toEqual([]);
    });
  });
});

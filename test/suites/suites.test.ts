import { isBuiltin } from 'node:module';
import { describe, expect, it } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import configuration from '../../vitest.config.ts';
import { importsOf, isCode, projectFiles, withoutComments } from '../tidy/source-files.ts';
import { watchProcess } from './process-state.ts';
import { slowFiles } from './slow-files.ts';
import { reachedFrom, sortIntoSuites } from './suites.ts';

describe('a test file', () => {
  const helpers = [
    { path: 'test/servers/redis.ts', text: "import './programs.ts';" },
    { path: 'test/servers/bucket.ts', text: "import './programs.ts';" },
    { path: 'test/site.ts', text: "import './servers/redis.ts';" },
    { path: 'test/clock.ts', text: `${'vi'}.useFakeTimers();` },
  ];

  it.each([
    ['test/a.test.ts', '', 'quick'],
    ['test/simulation/simulation.test.ts', '', 'slow'],
    ['test/a.test.ts', "import './site.ts';", 'redis'],
    ['test/a.test.ts', "import './site.ts';\nimport './servers/bucket.ts';", 'programs'],
    ['test/clients/a.test.ts', '', 'programs'],
  ])('%s with %j is in the suite %s', (path, text, suite) => {
    expect([...sortIntoSuites([...helpers, { path, text }])]).toMatchObject([[path, { suite }]]);
  });

  // In pieces, or this file would need a process of its own.
  it.each([
    ["import './clock.ts';", true],
    ["import './site.ts';\nimport './clock.ts';", true],
    [`${'vi'}.spyOn(Date, 'now');`, true],
    [`${'vi'}.spyOn(Plan.prototype, 'execute');`, false],
    ['globalThis.fetch = counted;', true],
    ["import 'fake-indexeddb/auto';", true],
    [`${'vi'}.spyOn(store, 'get');`, false],
    [`${'vi'}.stubEnv('PORT', '1');`, false],
  ])('with %j needs a process of its own: %s', (text, isIsolated) => {
    const path = 'test/a.test.ts';
    expect(sortIntoSuites([...helpers, { path, text }]).get(path)).toMatchObject({ isIsolated });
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

  it('put every test file into exactly one project of Vitest', () => {
    const included = (configuration.test?.projects ?? []).flatMap((project) =>
      typeof project === 'object' && 'test' in project ? (project.test?.include ?? []) : [],
    );
    // The tests of templates and examples run in their own projects, which test/package and test/browser start.
    const all = files
      .map(({ path }) => path)
      .filter((path) => /^(?!create-tideline\/|examples\/).*\.test\.ts$/.test(path));
    expect(included.toSorted()).toEqual(all.toSorted());
  });

  it('list only existing files as slow, and none that needs more than Node', () => {
    const faults = slowFiles.filter((path) => suites.get(path)?.suite !== 'slow');
    expect(faults.map((path) => `take ${path} out of test/suites/slow-files.ts`)).toEqual([]);
  });

  describe('that need only Node', () => {
    const imports = new Map(files.map((file) => [file.path, importsOf(file).files]));
    const tests = [...suites].filter(([, { suite }]) => suite !== 'programs' && suite !== 'redis');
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
        importsOf(file)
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

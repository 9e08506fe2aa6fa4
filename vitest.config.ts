/** The suites and their rules: docs/internals/testing.md. */
import { randomInt, randomUUID } from 'node:crypto';
import { createRequire } from 'node:module';
import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig, type TestProjectInlineConfiguration } from 'vitest/config';
import { plainExports } from './test/suites/plain-exports.ts';
import { Sequencer } from './test/suites/sequencer.ts';
import { type Suite, sortIntoSuites } from './test/suites/suites.ts';
import { projectFiles } from './test/tidy/source-files.ts';

// Drawn here, so that all workers inherit one seed.
if (process.env.TEST_SEED === 'random') {
  process.env.TEST_SEED = String(randomInt(2 ** 30));
  console.log(`TEST_SEED=${process.env.TEST_SEED}`);
}
const { scaled } = await import('./test/seed.ts');

// The usual temporary folder of macOS lies behind a link, and tests compare the paths that a server prints.
if (process.platform === 'darwin') process.env.TMPDIR = '/private/tmp';

// Tests start thousands of servers and commands, each of which would spend a third of its start on compiling.
process.env.NODE_COMPILE_CACHE ??= join(import.meta.dirname, 'node_modules/.cache/node');

/** A test that starts another program fails with ENOENT, even on a machine that has it. */
const onlyNode = { PATH: '/only-node' };

/** Tells this run from earlier ones, whose installation of the package may be stale. */
const run = randomUUID();

/** The server imports this optional peer, which only test/clients installs. */
const betterAuth = Object.fromEntries(
  ['adapters', 'api', 'crypto', 'db'].map((entry) => [
    `better-auth/${entry}`,
    join(import.meta.dirname, `test/clients/node_modules/better-auth/dist/${entry}/index.mjs`),
  ]),
);

/** `.ci/run` names a tier. Without one, any file can be run. */
const tier = process.env.TEST_TIER;
const files = [...sortIntoSuites(projectFiles())].filter(([, { tiers }]) => !tier || tiers.some((one) => one === tier));

function project(suite: Suite, isolate: boolean): TestProjectInlineConfiguration {
  return {
    // Pothos and the tests would otherwise load two copies of graphql, one ESM and one CommonJS.
    resolve: { alias: { ...betterAuth, graphql: createRequire(import.meta.url).resolve('graphql') } },
    plugins: [plainExports],
    test: {
      name: isolate ? `${suite}-isolated` : suite,
      include: files.filter(([, needs]) => needs.suite === suite && needs.isIsolated === isolate).map(([path]) => path),
      isolate,
      provide: { run, isIsolated: isolate },
      env: suite === 'quick' || suite === 'slow' ? onlyNode : {},
      setupFiles: ['test/suites/before-each-file.ts'],
      testTimeout: Math.max(120_000, scaled(120_000)),
      hookTimeout: 120_000,
      // To transform the source takes longer than most files take to run. All suites and runs share the result.
      fsModuleCache: true,
      // Vitest waits for one second, which a busy machine may need for anything.
      expect: { poll: { timeout: 20_000 } },
    },
  };
}

/** A sequencer of the configuration would override this flag. */
const isShuffled = process.argv.some((argument) => argument.startsWith('--sequence.shuffle'));

/** The tests of images need what `.ci/run images` builds, and its network namespace. So no other run includes them. */
const suites: readonly Suite[] = process.env.TEST_IMAGES ? ['images'] : ['quick', 'slow', 'redis', 'programs'];

export default defineConfig({
  test: {
    // Tests start servers, so each worker gets two processors where it can. Of three workers, one is often waiting.
    maxWorkers: Math.min(8, Math.max(3, Math.floor(availableParallelism() / 2))),
    sequence: isShuffled ? {} : { sequencer: Sequencer },
    projects: suites.flatMap((suite) => [project(suite, false), project(suite, true)]),
  },
});

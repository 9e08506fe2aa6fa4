/** Sorts the test files into suites by what they need. vitest.config.ts makes projects of the suites. */
import { importsOf, type SourceFile } from '../tidy/source-files.ts';
import { alwaysQuick, type Tier, tiersOf } from './tiers.ts';
import { secondsOf } from './times.ts';

/** What a file needs. `npm test` runs `quick`. */
export type Suite = 'images' | 'programs' | 'redis' | 'slow' | 'quick';

export interface Needs {
  readonly suite: Suite;
  readonly tiers: readonly Tier[];
  /** Whether it needs a process of its own. To load the server there takes longer than most files take to run. */
  readonly isIsolated: boolean;
}

/** A file that took so long is too slow for `npm test`. */
const slowSeconds = 5;

/** Their tests need the packages of test/clients, or install packages. */
const foldersWithPackages = /^test\/(clients|guide|package)\//;
/** The World fakes timers and globals, but restores them after each test. */
const world = 'test/world/';
const programs = 'test/servers/programs.ts';
const redis = 'test/servers/redis.ts';
/**
 * What changes or measures a whole process. before-each-file.ts undoes other spies and stubs, and fails a file that
 * has none of these signs but leaves its process changed.
 */
const signsOfIsolation = [
  /\bvi\.(?!(?:fn|waitFor|spyOn|restoreAllMocks|stubEnv|unstubAllEnvs|stubGlobal|unstubAllGlobals|mocked)\b)/,
  /\bprocess\.(?:chdir|seteuid|memoryUsage|cpuUsage)\b/,
  /^\s*(?:globalThis\.|addRxPlugin\(RxDBDevMode|import '[^']+\/auto')/m,
  // No server with plugins starts in a process that has loaded a second copy of graphql.
  /\bfunction (?:loadRelease|loadOtherGraphql)\(/,
];

const signOfChance = /\/seed\.ts'|'fast-check'/;

/** @returns the needs of each test file, by its path */
export function sortIntoSuites(files: readonly SourceFile[]): ReadonlyMap<string, Needs> {
  const ofTests = files.filter(({ path }) => /^test\/.*\.ts$/.test(path));
  const imports = new Map(ofTests.map((file) => [file.path, importsOf(file).files]));
  // Redis is a program too, but has its own suite.
  imports.delete(redis);
  const isolated = ofTests.filter(
    ({ path, text }) => !path.startsWith(world) && signsOfIsolation.some((sign) => sign.test(text)),
  );
  // The world takes the seed too, but most of its tests follow a script.
  const random = ofTests.filter(({ path, text }) => path !== `${world}world.ts` && signOfChance.test(text));

  function needsOf(path: string): Needs {
    const reached = reachedFrom(path, imports);
    const isIsolated = isolated.some((file) => reached.has(file.path));
    const isRandom = random.some((file) => reached.has(file.path));
    return { suite: suiteOf(path, reached), tiers: tiersOf(path, isRandom), isIsolated };
  }
  return new Map(ofTests.filter(({ path }) => path.endsWith('.test.ts')).map(({ path }) => [path, needsOf(path)]));
}

function suiteOf(path: string, reached: ReadonlySet<string>): Suite {
  if (path.startsWith('test/images/')) return 'images';
  if (foldersWithPackages.test(path) || reached.has(programs)) return 'programs';
  if (reached.has(redis)) return 'redis';
  return secondsOf(path) >= slowSeconds && !alwaysQuick.includes(path) ? 'slow' : 'quick';
}

/** @returns the file, and all that it imports directly or through others */
export function reachedFrom(path: string, imports: ReadonlyMap<string, readonly string[]>): ReadonlySet<string> {
  const reached = new Set([path]);
  for (const importer of reached) for (const imported of imports.get(importer) ?? []) reached.add(imported);
  return reached;
}

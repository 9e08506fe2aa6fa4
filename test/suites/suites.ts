/** Sorts the test files into suites by what they need. vitest.config.ts makes a project of each suite. */
import { importsOf, type SourceFile } from '../tidy/source-files.ts';
import { slowFiles } from './slow-files.ts';

/** `npm test` runs those whose names begin with "quick". */
export type Suite = 'programs' | 'redis' | 'slow' | 'quick-isolated' | 'quick';

/** Their tests need the packages of test/clients, or install packages. */
const foldersWithPackages = /^test\/(clients|guide|package)\//;
const programs = 'test/servers/programs.ts';
const redis = 'test/servers/redis.ts';
/** Mocks, fake timers, the working directory and measurements of the heap concern a whole process. */
const needsOwnProcess = /\bvi\.(?!fn\b|waitFor\b)|\bprocess\.(?:chdir|seteuid|memoryUsage)\b/;

/** @returns the suite of each test file, by its path */
export function sortIntoSuites(files: readonly SourceFile[]): ReadonlyMap<string, Suite> {
  const ofTests = files.filter(({ path }) => /^test\/.*\.ts$/.test(path));
  const imports = new Map(ofTests.map((file) => [file.path, importsOf(file).files]));
  // Redis is a program too, but has its own suite.
  imports.delete(redis);
  const isolated = ofTests.filter(({ text }) => needsOwnProcess.test(text));

  function suiteOf(path: string): Suite {
    const reached = reachedFrom(path, imports);
    if (foldersWithPackages.test(path) || reached.has(programs)) return 'programs';
    if (reached.has(redis)) return 'redis';
    if (slowFiles.includes(path)) return 'slow';
    return isolated.some((file) => reached.has(file.path)) ? 'quick-isolated' : 'quick';
  }
  return new Map(ofTests.filter(({ path }) => path.endsWith('.test.ts')).map(({ path }) => [path, suiteOf(path)]));
}

/** @returns the file, and all that it imports directly or through others */
export function reachedFrom(path: string, imports: ReadonlyMap<string, readonly string[]>): ReadonlySet<string> {
  const reached = new Set([path]);
  for (const importer of reached) for (const imported of imports.get(importer) ?? []) reached.add(imported);
  return reached;
}

/** What each test file took in a run of CI on two processors. `npm run test:times` records it. */
import { stripVTControlCharacters } from 'node:util';
import times from './times.json' with { type: 'json' };

type SecondsByPath = Readonly<Record<string, number>>;

const recorded: SecondsByPath = times;

/** @returns 0 for a file that took less than a second, or is newer than the record */
export const secondsOf = (path: string): number => recorded[path] ?? 0;

/** Reads Vitest's default report. Its JSON report leaves out the time of a file's first `beforeAll`. */
export function timesIn(log: string): SecondsByPath {
  const lines = stripVTControlCharacters(log).matchAll(/✓ .*?(test\/\S+\.test\.ts) \(\d+ tests?\) (\d+)ms/g);
  return Object.fromEntries(
    [...lines].map(([, path, milliseconds]) => [path, Math.floor(Number(milliseconds) / 1_000)]),
  );
}

interface TimedFile {
  readonly project: string;
  readonly seconds: number;
}

/** The files of a project stay together, because Vitest ends a worker whose next file is of another project. */
export function longestFirst<File extends TimedFile>(files: readonly File[]): readonly File[] {
  const sorted = files.toSorted((one, other) => other.seconds - one.seconds);
  const projects = new Set(sorted.map(({ project }) => project));
  return [...projects].flatMap((project) => sorted.filter((file) => file.project === project));
}

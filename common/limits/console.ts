import { mebibyte } from './units.ts';

/** The limits of the console and GraphiQL. */
export const consoleLimits = {
  /** GraphiQL's first retry when the server is away, doubled up to the second limit: about the time of a restart. */
  pageRetryMilliseconds: 250,
  pageLongestRetryMilliseconds: 4_000,
  /** The rejected lines of an import that the console lists: each is a row of its page. */
  consoleRejections: 1_000,
  /** The console's previews. It holds an image as text, and gets the original if the server cannot resize it. */
  consoleImageBytes: 20 * mebibyte,
  consoleTextBytes: 64_000,
  /** The queries with which the console follows `onRemove` before it asks: a second or two. */
  consoleCascadeRequests: 40,
  /** The pages of `changes` in which an export must reach one version: up to a million documents. */
  consoleExportRounds: 100,
} as const;

/** Divides the test files between `.ci/run all`, which takes at most 25 minutes, and `.ci/run release`. */
import { secondsOf } from './times.ts';

export type Tier = 'all' | 'release';

/** A file that took so long waits for the release tier. */
const longSeconds = 6;

/**
 * What the recorded times of `all` may add up to. Three workers on two slow processors get through so much in some 20
 * minutes, and the installations and checks take the rest.
 */
export const budgetSeconds = 3_000;

/** `npm test` runs these files whatever they take, so that it reaches each part of the product. */
export const alwaysQuick: readonly string[] = [
  'test/access/memberships.test.ts',
  'test/cli/csv.test.ts',
  'test/device/engine.test.ts',
  'test/documents.test.ts',
  'test/first-steps.test.ts',
  'test/replica/crdt/specified.test.ts',
  'test/server/sinks/handlers.test.ts',
  'test/server/sites/scopes.test.ts',
  'test/simulation/healing.test.ts',
  'test/tidy.test.ts',
  'test/together/earlier/requests.test.ts',
  'test/together/erasure/feed.test.ts',
  'test/uploads/http.test.ts',
];

/** `all` runs the files whose paths begin like this whatever they take, so that it has each kind of evidence. */
export const alwaysInAll: readonly string[] = [
  ...alwaysQuick,
  // The data of all releases, and the programs of the last one
  'test/releases/data.test.ts',
  'test/releases/defaults.test.ts',
  'test/releases/jobs.test.ts',
  'test/releases/shops.test.ts',
  'test/releases/till.test.ts',
  'test/releases/counters.test.ts',
  'test/releases/devices.test.ts',
  'test/releases/outdated-clients.test.ts',
  'test/releases/programs.test.ts',
  'test/releases/tabs.test.ts',
  'test/browser/tracker/upgrade.test.ts',
  // Simulations, and the main property tests
  'test/simulation/',
  'test/world/',
  'test/access/merged-worlds.test.ts',
  'test/access/non-interference.test.ts',
  'test/device/like-the-server.test.ts',
  'test/replica/codec/document-codec.test.ts',
  'test/replica/crdt/convergence.test.ts',
  'test/together/checks/races.test.ts',
  'test/together/checks/single-calls.test.ts',
  // Real Redis
  'test/replica/forgetting/redis.test.ts',
  'test/replica/log/',
  'test/replica/redis',
  'test/uploads/redis.test.ts',
  // Real processes that fail
  'test/chaos/chaos.test.ts',
  'test/server/kill.test.ts',
  'test/server/limits/survival.test.ts',
  'test/server/replicas.test.ts',
  // The manual's examples, an installed template, and apps in a browser
  'test/guide/guide.test.ts',
  'test/guide/readme.test.ts',
  'test/package/create.test.ts',
  'test/browser/console/data.test.ts',
  'test/browser/inspections/story.test.ts',
  // Commands, client libraries and buckets
  'test/cli/backup.test.ts',
  'test/cli/import.test.ts',
  'test/clients/device/differential/apollo.test.ts',
  'test/uploads/blobs/bucket.test.ts',
];

/** @param isRandom such a file runs in the release tier too, with all of its cases and a new seed */
export function tiersOf(path: string, isRandom: boolean): readonly Tier[] {
  const isInAll = secondsOf(path) < longSeconds || alwaysInAll.some((start) => path.startsWith(start));
  if (!isInAll) return ['release'];
  return isRandom ? ['all', 'release'] : ['all'];
}

/** Compares the cost of a mutation, a page and a fan-out with their cost at another commit. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { startRedis } from '../../test/servers/redis.ts';
import { Baseline, root } from '../checkout.ts';
import type { Compiled } from '../children.ts';
import { rowOf, rowOfPairs, Side, type Times, timesOf, type Work } from '../pairs.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';
import { fanOut, filling, mutation, page, project, subscribeMembers, tasks } from './works.ts';

export interface Repetitions {
  /** Of servers. */
  readonly pairs: number;
  /** For each pair. */
  readonly rounds: number;
}

/** The times of each work, by pair of servers. */
type Measured = ReadonlyMap<Work, (readonly Times[])[]>;

/** Starts the team app. @param folder gets its data folder */
export function openSide(
  compiled: Compiled,
  checkout: string,
  folder: string,
  site: Readonly<Record<string, string>>,
): Side {
  const environment = {
    COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
    DATA_DIR: mkdtempSync(join(folder, 'data-')),
    PUBLIC_URL: 'https://api.example.org',
    CLIENT_COST_PER_MINUTE: '1000000000',
    LOG_LEVEL: 'warn',
    ...site,
  };
  return new Side(compiled, new Child(compiled.start('bench/built-server', [checkout], environment)));
}

async function measurePair(compiled: Compiled, baseline: Baseline, rounds: number, measured: Measured): Promise<void> {
  await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
  const open = (checkout: string, namespace: string) =>
    openSide(compiled, checkout, baseline.folder, { REDIS_URL: redis.url, NAMESPACE: namespace });
  await using ours = open(root, 'ours');
  await using theirs = open(baseline.checkout, 'theirs');
  for (const side of [ours, theirs]) for (const work of [project, filling]) await side.time(work, 0);
  for (const [work, byPair] of measured) {
    if (work === fanOut) for (const side of [ours, theirs]) await subscribeMembers(side);
    byPair.push(await timesOf(work, ours, theirs, rounds));
    console.error(rowOf(work, byPair.at(-1) ?? []).join(', '));
  }
}

/** @returns the results and their method, as lines of Markdown */
export async function compareWithCommit(compiled: Compiled, revision: string, repetitions: Repetitions) {
  using baseline = new Baseline(revision);
  const { name } = baseline;
  const { pairs, rounds } = repetitions;
  const measured: Measured = new Map([mutation, page, fanOut].map((work) => [work, []]));
  for (let pair = 0; pair < pairs; pair += 1) await measurePair(compiled, baseline, rounds, measured);
  return [
    `A signed-in member works on the ${tasks.toLocaleString('en-US')} tasks of a project, under a rule that follows the`,
    `reference to the project. The server uses Redis. The table compares it with ${name}.`,
    '',
    markdownTable([
      ['processor time of the server (microseconds)', 'this commit', name, 'ratio', 'ratios of the pairs'],
      ...Array.from(measured, ([work, byPair]) => rowOfPairs(work, byPair)),
    ]),
    '',
    `The two servers alternate for ${rounds} rounds, with up to 16 requests in flight. Two processes with the same code can`,
    `differ by a fifth, so ${pairs} pairs of servers follow each other. Times and ratios are medians of all rounds.`,
  ];
}

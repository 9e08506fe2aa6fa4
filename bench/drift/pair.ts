/** Measures one pair of new servers: this checkout's and the release's. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Baseline, root } from '../checkout.ts';
import type { Compiled } from '../children.ts';
import { Side, type Times, timesOf } from '../pairs.ts';
import { Child } from '../site/child.ts';
import { bulkOf, manyWriters, oneWriter, type PlainWork, page, scanOf } from './works.ts';

export interface Sizes {
  readonly rounds: number;
  readonly documents: number;
}

/** The figures of both sides in each round, by the name of their row. */
export type Figures = readonly (readonly [name: string, times: readonly Times[]])[];

type Open = (checkout: string, settings?: object) => Promise<Side>;

export const warmUpRounds = 2;
const environment = { CLIENT_COST_PER_MINUTE: '1000000000', LOG_LEVEL: 'error' };
const withDefinitions = { COLLECTIONS: join(root, 'bench/compare/collections.ts') };

/** @param sizes undefined: only the starts */
export async function measurePair(compiled: Compiled, baseline: Baseline, sizes: Sizes | undefined): Promise<Figures> {
  const open: Open = async (checkout, settings) => {
    const folder = mkdtempSync(join(baseline.folder, 'site-'));
    const server = new Child(compiled.start('bench/built-server', [checkout, folder], { ...environment, ...settings }));
    // Nothing else starts meanwhile.
    await server.ask('port');
    return new Side(compiled, server);
  };
  const definedStart = await startWithDefinitions(open, baseline);
  await using ours = await open(root);
  await using theirs = await open(baseline.checkout);
  return [
    ['start, ms', [await ask(ours, theirs, 'startMicroseconds', 1e3)]],
    ['start with a definitions file, ms', [definedStart]],
    ['resident after the start, MB', [await ask(ours, theirs, 'startBytes', 1e6)]],
    ...(sizes === undefined ? [] : await measureWorks(ours, theirs, sizes)),
  ];
}

async function startWithDefinitions(open: Open, baseline: Baseline): Promise<Times> {
  await using theirs = await open(baseline.checkout, withDefinitions);
  await using ours = await open(root, withDefinitions);
  return await ask(ours, theirs, 'startMicroseconds', 1e3);
}

const ask = async (ours: Side, theirs: Side, question: string, unit: number): Promise<Times> => [
  (await ours.server.askNumber(question)) / unit,
  (await theirs.server.askNumber(question)) / unit,
];

async function measureWorks(ours: Side, theirs: Side, { rounds, documents }: Sizes): Promise<Figures> {
  const bulk = bulkOf(documents / (warmUpRounds + rounds));
  const measure = async (work: PlainWork): Promise<Figures[number]> => {
    await Promise.all([ours, theirs].map(untilIdle));
    const times = await timesOf(work, ours, theirs, rounds, warmUpRounds);
    return [work.name, times.map(([first, second]) => [first / work.documents, second / work.documents])];
  };
  const figures = [];
  for (const work of [manyWriters, oneWriter, page, bulk, scanOf(bulk, warmUpRounds + rounds)])
    figures.push(await measure(work));
  return figures;
}

/** What one work leaves to the background, such as a checkpoint, must not count for the next. */
async function untilIdle({ server }: Side): Promise<void> {
  const milliseconds = 200;
  const idleMicroseconds = 0.05 * milliseconds * 1_000;
  for (;;) {
    const before = await server.askNumber('cpu');
    await sleep(milliseconds);
    if ((await server.askNumber('cpu')) - before < idleMicroseconds) return;
  }
}

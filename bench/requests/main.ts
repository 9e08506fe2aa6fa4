/**
 * `npm run bench -- requests` measures for how long large requests keep a server from answering others.
 * Options: `--documents N` (at least 20,000), `--rounds N`.
 */
import { cp, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { measureImport, openStore, untilIdle } from '../scale/measure.ts';
import type { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';
import { type LargeRequest, largeRequests } from './requests.ts';

const { values: options } = parseArgs({
  options: { documents: { type: 'string', default: '1000000' }, rounds: { type: 'string', default: '3' } },
});
const [documents, rounds] = [Number(options.documents), Number(options.rounds)];

/** A request in one round, in milliseconds. */
interface Times {
  readonly name: string;
  readonly duration: number;
  /** Of the delays of the server's event loop: p99.9, and the maximum. */
  readonly rare: number;
  readonly longest: number;
}

async function measureRequest(server: Child, name: string, request: LargeRequest): Promise<Times> {
  const url = `http://127.0.0.1:${await server.askNumber('port')}/graphql`;
  await server.ask('watchDelay');
  const begun = performance.now();
  await request(url);
  const duration = performance.now() - begun;
  // The checkpoint of a mutation belongs to it.
  await untilIdle(server);
  return { name, duration, longest: await server.askNumber('longestDelay'), rare: await server.askNumber('rareDelay') };
}

async function measureRounds(compiled: Compiled, folder: string): Promise<readonly Times[]> {
  const [filled, copy] = [join(folder, 'filled'), join(folder, 'copy')];
  const importing = openStore(compiled, 'tideline', filled);
  await measureImport(compiled, 'tideline', importing, documents, join(folder, 'documents.ndjson'));
  const times: Times[] = [];
  for (let round = 0; round < rounds; round += 1) {
    await rm(copy, { recursive: true, force: true });
    await cp(filled, copy, { recursive: true });
    await using server = openStore(compiled, 'tideline', copy);
    await untilIdle(server);
    for (const [name, request] of Object.entries(largeRequests))
      times.push(await measureRequest(server, name, request));
    await server.ask('close');
  }
  return times;
}

using compiled = new Compiled();
const folder = await mkdtemp(join(tmpdir(), 'tideline-bench-'));
const times = await measureRounds(compiled, folder).finally(() => rm(folder, { recursive: true, force: true }));

const results = Object.keys(largeRequests).map((name) => {
  const ofRounds = times.filter((one) => one.name === name);
  const middle = (measure: 'duration' | 'rare' | 'longest') => median(ofRounds.map((one) => one[measure]));
  const byRound = ofRounds.map(({ longest }) => longest);
  return { name, duration: middle('duration'), rare: middle('rare'), longest: middle('longest'), byRound };
});

publish('Large requests', [
  `An embedded server has ${formatNumber(documents)} documents, those of [the comparison with SQLite](#many-documents-beside-sqlite). While a request blocks its event loop, it answers nobody else.`,
  'All times are in milliseconds.',
  '',
  markdownTable([
    ['', 'until the answer', 'p99.9', 'longest block, by round'],
    ...results.map(({ name, duration, rare, byRound }) => [
      name,
      formatNumber(duration),
      formatNumber(rare),
      byRound.map(formatNumber).join(', '),
    ]),
  ]),
  '## Method',
  '',
  'Each round starts a server on a copy of the same folder, and sends each request once, in this order. So V8 has optimised nothing for it yet, and the',
  'first request also pays for the first use of graphql-js. A block includes the collection of garbage. The delay of the event loop is sampled each',
  'millisecond until the server is idle again; with fewer than a thousand samples, p99.9 is the longest block. The first two columns are medians.',
]);

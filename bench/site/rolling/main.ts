/**
 * `npm run bench -- site --part rolling` restarts three replicas behind nginx, and counts what their clients notice.
 * Options: `--subscribers N`, `--rate R` (writes per second), `--only restart|upgrade` (prints, and leaves results.md
 * alone).
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { build, checkOut, root } from '../../checkout.ts';
import { publish } from '../../publish.ts';
import { markdownTable } from '../../table.ts';
import { delaySeconds, membersOfProject, type Outcome, pauseSeconds, restartAll } from './restart.ts';

const { values: options } = parseArgs({
  options: {
    part: { type: 'string' },
    subscribers: { type: 'string', default: '1000' },
    rate: { type: 'string', default: '200' },
    only: { type: 'string' },
  },
});
const load = { subscribers: Number(options.subscribers), rate: Number(options.rate) };
const release = '0.4.0';
const counted = (count: number) => count.toLocaleString('en-US');

/** @param times in milliseconds, rising */
function mostInOneSecond(times: readonly number[]): number {
  let [first, most] = [0, 0];
  for (const [last, time] of times.entries()) {
    while (time - (times[first] ?? time) > 1_000) first += 1;
    most = Math.max(most, last - first + 1);
  }
  return most;
}

function rowOf(name: string, { tally, seconds, lost }: Outcome): string[] {
  const { requests, failures, resumed, reloaded, closes } = tally;
  for (const failure of new Set(failures)) console.error(`a request failed: ${failure}`);
  const percent = Math.floor((1_000 * resumed) / (resumed + reloaded)) / 10;
  return [
    name,
    counted(Math.round(requests / seconds)),
    `${counted(failures.length)} of ${counted(requests)}`,
    counted(lost),
    `${percent} % of ${counted(resumed + reloaded)}`,
    counted(mostInOneSecond(closes)),
  ];
}

const rows = [
  [
    '',
    'writes per second',
    'failed requests',
    'lost events',
    'resumed without the whole result',
    'most closes in a second',
  ],
];
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
try {
  build(root);
  if (options.only !== 'upgrade') rows.push(rowOf('restart', await restartAll(folder, root, load)));
  if (options.only !== 'restart') {
    const former = join(folder, 'checkout');
    checkOut(release, former);
    rows.push(rowOf(`upgrade from ${release}`, await restartAll(folder, former, load)));
  }
} finally {
  rmSync(folder, { recursive: true, force: true });
}

publish('Rolling restarts', [
  `Three replicas run behind nginx, with [the guide's configuration](../../docs/guide/scaling.md) and`,
  `\`SHUTDOWN_DELAY_SECONDS=${delaySeconds}\`. Each gets SIGTERM and starts again, ${pauseSeconds} seconds after the one before is ready.`,
  `${counted(load.subscribers)} signed-in members, ${membersOfProject} to a project, watch their tasks with graphql-ws, under a rule that follows the`,
  `reference to the project. Half of the projects get ${load.rate} new tasks per second in all, and the others none. No request is repeated.`,
  '',
  markdownTable(rows),
  '',
  'Each subscriber builds its result from events alone. A task that it lacks at the end or got twice counts as a lost event,',
  'and so does an answered write that is not stored.',
]);

/**
 * `npm run bench -- history` measures what the history adds to a write, a page of it, an undo and an erasure.
 * Options: `--pairs P` (of servers), `--only writes|rest` (prints, and leaves results.md alone).
 */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parseArgs, promisify } from 'node:util';
import { startRedis } from '../../test/servers/redis.ts';
import { build, root } from '../checkout.ts';
import { Compiled } from '../children.ts';
import { openSide } from '../compare/with-commit.ts';
import { filling, mutation, project, tasks } from '../compare/works.ts';
import { rowOf, type Side, type Times, timesOf, type Work } from '../pairs.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({
  options: { pairs: { type: 'string', default: '3' }, only: { type: 'string' } },
});
const [rounds, removals, adminSecret] = [8, 10_000, 'only-for-measurements-and-long-enough'];
const folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
using compiled = new Compiled();
build(root);
await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
let sites = 0;

async function open(hasHistory: boolean): Promise<Side> {
  const definitions = hasHistory && { COLLECTIONS: join(import.meta.dirname, 'collections.ts') };
  const site = { REDIS_URL: redis.url, NAMESPACE: `site-${sites++}`, ADMIN_SECRET: adminSecret, ...definitions };
  const side = openSide(compiled, root, folder, site);
  for (const work of [project, filling]) await side.time(work, 0);
  return side;
}

const urlOf = async (side: Side) => `http://127.0.0.1:${await side.server.askNumber('port')}/graphql`;

/** As the admin. @returns the data as JSON */
async function run(side: Side, query: string): Promise<string> {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${adminSecret}` };
  const text = await (
    await fetch(await urlOf(side), { method: 'POST', headers, body: JSON.stringify({ query }) })
  ).text();
  if (text.includes('"errors"')) throw new Error(text);
  return text;
}

/** Waits until the server has finished its checkpoints and jobs. @returns its processor time in microseconds */
async function cpuAtRest(side: Side): Promise<number> {
  for (;;) {
    const before = await side.server.askNumber('cpu');
    await sleep(1_500);
    if ((await side.server.askNumber('cpu')) - before < 100_000) return before;
  }
}

/** The server's processor time in milliseconds, with the background work that follows. */
async function cpuOf(side: Side, work: () => Promise<unknown>): Promise<number> {
  const before = await side.server.askNumber('cpu');
  await work();
  return ((await cpuAtRest(side)) - before) / 1_000;
}

async function measureWrites(): Promise<readonly string[]> {
  const work = { ...mutation, name: 'a mutation with history, beside one without (µs)', requests: 1_000 };
  const times: Times[] = [];
  for (let pair = 0; pair < Number(options.pairs); pair += 1) {
    await using on = await open(true);
    await using off = await open(false);
    await timesOf(work, on, off, 0);
    // A server may write its checkpoint during the other's round.
    const bothSides = () => Promise.all([on.server.askNumber('cpu'), off.server.askNumber('cpu')]);
    await sleep(1_500);
    const before = await bothSides();
    for (let round = 0; round < rounds; round += 1) for (const side of [on, off]) await side.time(work, round);
    await sleep(1_500);
    const [after, count] = [await bothSides(), rounds * work.requests];
    times.push([(after[0] - before[0]) / count, (after[1] - before[1]) / count]);
  }
  return rowOf(work, times);
}

async function measurePages(large: Side): Promise<readonly string[]> {
  await using small = await open(true);
  const work: Work = {
    ...mutation,
    name: 'a page of 20 among 250,000 versions, beside 25,000 (µs)',
    query:
      'query ($id: ID!) { history(collection: "tasks", id: $id, first: 20) { nodes { time subject paths before after } } }',
    variablesOf: (index) => ({ id: `t${(37 * index) % tasks}` }),
    requests: 50,
  };
  for (let points = 1; points < 250; points += 1)
    for (const side of points < 25 ? [large, small] : [large])
      await run(side, `mutation { updateTasks(where: {}, all: true, set: { points: ${points} }) { __typename } }`);
  await Promise.all([large, small].map(cpuAtRest));
  return rowOf(work, await timesOf(work, large, small, rounds));
}

async function measureUndo(side: Side): Promise<readonly string[]> {
  const times: Times[] = [];
  for (const rank of [-1, -2, -3]) {
    const file = join(folder, 'tasks.json');
    const all = Array.from({ length: removals }, (_, points) => ({
      _id: `${rank}-${points}`,
      project: 'p',
      title: `Task ${points}`,
      rank,
      points,
    }));
    writeFileSync(file, JSON.stringify(all));
    const command = [join(root, 'scripts/cli.js'), 'import', 'tasks', file, '--url', await urlOf(side)];
    const env = { ...process.env, ADMIN_SECRET: adminSecret };
    const imported = await cpuOf(side, () => promisify(execFile)(process.execPath, command, { env }));
    await cpuOf(side, () => run(side, `mutation { removeTasks(where: { rank: { eq: ${rank} } }) { __typename } }`));
    const [transaction] =
      /[0-9a-f]{32}/.exec(await run(side, '{ history(collection: "tasks", first: 1) { nodes { transaction } } }')) ??
      [];
    const undone = await cpuOf(side, async () => {
      const answer = await run(side, `mutation { undo(transaction: "${transaction}") { restored } }`);
      if (!answer.includes(`"restored":${removals}`)) throw new Error(answer);
    });
    times.push([undone, imported]);
  }
  return rowOf({ ...mutation, name: 'undoing 10,000 removals, beside their import (ms)' }, times);
}

async function measureErasure(side: Side): Promise<string> {
  const waits: number[] = [];
  const begun = performance.now();
  await run(side, 'mutation { erase(collection: "tasks", id: "t0") { state } }');
  while (!(await run(side, '{ erasure(collection: "tasks", id: "t0") { state } }')).includes('"DONE"'))
    for (let points = 0; points < 20; points += 1) {
      const sent = performance.now();
      await run(side, `mutation { updateTask(id: "t1", set: { points: ${points} }) { __typename } }`);
      waits.push(performance.now() - sent);
    }
  const [seconds, count, usual, longest] = [
    (performance.now() - begun) / 1_000,
    waits.length,
    median(waits),
    Math.max(...waits),
  ].map(formatNumber);
  return `Erasing a task among 250,000 versions takes ${seconds} s. Meanwhile one client makes ${count} writes, one after the
    other, and none fails. They take ${usual} ms at p50, and ${longest} ms at most.`;
}

const rows = options.only === 'rest' ? [] : [await measureWrites()];
let erasure = '';
if (options.only !== 'writes') {
  await using large = await open(true);
  rows.push(await measurePages(large));
  erasure = await measureErasure(large);
  await using side = await open(true);
  rows.push(await measureUndo(side));
}

publish('History, undo and erasure', [
  markdownTable([['processor time of the server', 'measured', 'beside', 'ratio'], ...rows]),
  '',
  erasure,
  '',
  'The server uses Redis. A member writes and reads 1,000 tasks of four fields, under a rule that follows a reference, with up to',
  `16 requests in flight. The time of a mutation includes the checkpoints, and is the median of ${options.pairs} pairs of servers.`,
  'Their history is below its bounds. The admin imports, undoes and erases; import and undo are medians of three, with their background work.',
  'A ratio is the median of the ratios of the rounds, so it can differ from that of the two medians.',
]);

/**
 * `npm run bench -- presence` measures a room whose members all move, at one replica and at two.
 * Options: `--members N`, `--seconds S` (of a round), `--rounds R`, `--only 1|2` (replicas; prints, and leaves results.md alone).
 */
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { startRedisWithLog } from '../../test/servers/redis-with-log.ts';
import { clientOf } from '../../test/servers/tideline.ts';
import { Compiled } from '../children.ts';
import { publish } from '../publish.ts';
import { formatNumber, median } from '../results.ts';
import { Child } from '../site/child.ts';
import { markdownTable } from '../table.ts';
import type { Joining, Moved, Moving } from './members.ts';

const { values: options } = parseArgs({
  options: {
    members: { type: 'string', default: '100' },
    seconds: { type: 'string', default: '3' },
    rounds: { type: 'string', default: '3' },
    only: { type: 'string' },
  },
});
const names = Array.from({ length: Number(options.members) }, (_, index) => `user-${index}`);
const moving: Moving = { perSecond: 10, seconds: Number(options.seconds) };
/** Faster than the rounds: until V8 has optimised the path of a move, its compiler adds to the processor time. */
const warmingUp: Moving = { perSecond: 25, seconds: 4 };
const issues = 2_000;
const adminSecret = 'only-for-measurements-32-characters';
const selections = {
  'the whole room': 'members { key subject value }',
  'the changes': 'initial changed { key subject value } left',
};

using compiled = new Compiled();

const rows: string[][] = [['the whole room, at a bare ws server', ...(await measureRelay())]];
for (const replicas of options.only === undefined ? [1, 2] : [Number(options.only)])
  for (const [name, selection] of Object.entries(selections))
    rows.push([
      `${name}, at ${replicas === 1 ? 'one replica' : 'two replicas'}`,
      ...(await measure(replicas, selection)),
    ]);

publish('Presence', [
  `${names.length} members of one room each move ${moving.perSecond} times a second, and each reads the room. Each has a socket and a`,
  `\`sub\` of its own, and may read the issue by a rule over memberships, as one of ${formatNumber(issues)} in its workspace. The limits are`,
  'the defaults.',
  '',
  markdownTable([
    ['members read', 'CPU of a replica (% of a core)', 'events/s of a reader', 'kB/s of a reader', 'p50 delay (ms)'],
    ...rows,
  ]),
  `Figures are medians of ${options.rounds} rounds of ${moving.seconds} seconds, after ${warmingUp.seconds} seconds of faster moves to warm up. Two replicas have half of the members`,
  'each, and the table shows the busier one. The delay is from a move until another member sees it, at the other replica if there are two.',
  'CPU is the processor time of all threads of a replica, including the kernel. All members run in one other process on the',
  'same machine, over loopback without TLS, and their moves are spread evenly. They do not wait for the answers. A room of 50',
  'members or more has at most 10 events a second, and fewer on a busy machine, so read CPU and events together. The bare',
  'server only answers each move and sends the room: it shows what the sockets cost on this machine.',
]);

async function measure(replicas: number, selection: string): Promise<readonly string[]> {
  await using redis = replicas > 1 ? await startRedisWithLog() : undefined;
  await using first = startServer('a', redis?.url);
  await using second = redis && startServer('b', redis.url);
  const servers = second ? [first, second] : [first];
  const ports = await Promise.all(servers.map((server) => server.askNumber('port')));
  await fill(ports);
  const members = names.map(async (name, index) => ({
    port: Number(ports[Math.floor((index * replicas) / names.length)]),
    token: String(await first.ask('token', name)),
  }));
  return await measureRoom(servers, { members: await Promise.all(members), selection });
}

async function measureRelay(): Promise<readonly string[]> {
  await using relay = new Child(compiled.start('bench/presence/relay', []));
  const port = await relay.askNumber('port');
  return await measureRoom([relay], { members: names.map(() => ({ port, token: '' })), selection: '' });
}

async function measureRoom(servers: readonly Child[], joining: Joining): Promise<readonly string[]> {
  await using clients = new Child(compiled.start('bench/presence/members', []));
  await clients.ask('join', joining);
  await clients.ask('move', warmingUp);

  const rounds: (readonly number[])[] = [];
  for (let round = 0; round < Number(options.rounds); round += 1) {
    const cpu = () => Promise.all(servers.map((server) => server.askNumber('cpu')));
    const before = await cpu();
    const { events, bytes, delays } = (await clients.ask('move', moving)) as Moved;
    const used = (await cpu()).map((after, index) => after - Number(before[index]));
    const ofReader = (count: number) => count / names.length / moving.seconds;
    rounds.push([
      Math.max(...used) / moving.seconds / 10_000,
      ofReader(events),
      ofReader(bytes) / 1_000,
      median(delays),
    ]);
  }
  return [0, 1, 2, 3].map((column) => formatNumber(median(rounds.map((round) => Number(round[column])))));
}

function startServer(REPLICA_ID: string, REDIS_URL: string | undefined): Child {
  const environment = JSON.stringify({ REPLICA_ID, REDIS_URL, ADMIN_SECRET: adminSecret });
  return new Child(compiled.start('bench/access/server', [join(import.meta.dirname, 'collections.ts'), environment]));
}

/** Writes at the first replica, and waits for the others. */
async function fill(ports: readonly number[]): Promise<void> {
  const documents = {
    workspaces: [{ _id: 'w' }],
    memberships: names.map((user) => ({ workspace: 'w', user })),
    issues: Array.from({ length: issues }, (_, index) => ({
      _id: `i${index}`,
      workspace: 'w',
      title: `Issue ${index}`,
    })),
  };
  const ask = async (port: number | undefined, query: string, variables: object, token = '') => {
    const headers = { authorization: `Bearer ${adminSecret}`, ...(token && { 'causality-token': token }) };
    const answer = await clientOf(`http://127.0.0.1:${port}`).ask(query, variables, headers);
    if (answer.errors.length > 0) throw new Error(JSON.stringify(answer.errors));
    return answer.token;
  };
  const upsert = `mutation ($collection: String!, $documents: [JSON!]!) {
    upsertMany(collection: $collection, documents: $documents) { __typename } }`;
  for (const [collection, some] of Object.entries(documents)) {
    const token = await ask(ports[0], upsert, { collection, documents: some });
    for (const port of ports) await ask(port, '{ viewer { isAdmin } }', {}, token);
  }
}

/** One rolling restart of three replicas behind nginx, under load. */
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { forReplicas, startNginx } from '../../../test/guide/nginx.ts';
import { jwtSecret } from '../../../test/server/identity/tokens.ts';
import { type Child, startChild } from '../../../test/servers/child.ts';
import { freePort } from '../../../test/servers/free-port.ts';
import { startRedis } from '../../../test/servers/redis.ts';
import { eventually } from '../../../test/servers/wait.ts';
import { root } from '../../checkout.ts';
import { Member, mostTasks, Tally } from './members.ts';

export const membersOfProject = 10;
export const delaySeconds = 10;
/** How long an operator waits after a reload of nginx, and between two replicas. */
export const pauseSeconds = 3;

/** Beyond so many unanswered writes the next ones wait: a machine that cannot keep up shows a lower rate. */
const mostRunning = 100;

export interface Load {
  readonly subscribers: number;
  /** Writes per second. */
  readonly rate: number;
}

export interface Outcome {
  readonly tally: Tally;
  /** For how long members wrote. */
  readonly seconds: number;
  /** Tasks that subscribers lack or have too many, faulty events, and answered writes that are not stored. */
  readonly lost: number;
}

class Replica implements AsyncDisposable {
  readonly port: number;
  readonly #environment: NodeJS.ProcessEnv;
  #child: Child | undefined;

  constructor(port: number, folder: string, redisUrl: string) {
    this.port = port;
    this.#environment = {
      ...{ NODE_ENV: 'production', PORT: `${port}`, REPLICA_ID: `r${port}`, DATA_DIR: join(folder, `${port}`) },
      ...{ REDIS_URL: redisUrl, JWT_SECRET: jwtSecret, TRUST_PROXY: '1', SHUTDOWN_DELAY_SECONDS: `${delaySeconds}` },
      COLLECTIONS: join(root, 'bench/compare/collections.ts'),
    };
  }

  async start(checkout: string): Promise<void> {
    const child = startChild(process.execPath, [join(checkout, 'dist/server/main.js')], { env: this.#environment });
    this.#child = child;
    const isReady = () => {
      if (child.process.exitCode !== null) throw new Error(`a replica has ended: ${child.lastWords}`);
      return fetch(`http://127.0.0.1:${this.port}/health/ready`).then(
        ({ ok }) => ok,
        () => false,
      );
    };
    await eventually('a replica is ready', isReady, 60_000);
  }

  async stop(): Promise<void> {
    await this.#child?.end('SIGTERM');
    if (this.#child?.process.exitCode !== 0) throw new Error(`a replica did not close: ${this.#child?.lastWords}`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#child?.[Symbol.asyncDispose]();
  }
}

/** Values that are disposed of together. */
class Many<One extends AsyncDisposable> extends Array<One> implements AsyncDisposable {
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.map((one) => one[Symbol.asyncDispose]()));
  }
}

/** @param from the checkout that the replicas run at first */
export async function restartAll(parent: string, from: string, { subscribers, rate }: Load): Promise<Outcome> {
  const folder = mkdtempSync(join(parent, 'site-'));
  await using redis = await startRedis({ settings: { appendfsync: 'everysec' } });
  await using replicas = new Many<Replica>();
  while (replicas.length < 3) {
    const replica = new Replica(await freePort(), folder, redis.url);
    replicas.push(replica);
    await replica.start(from);
  }
  const ports = Array.from(replicas, ({ port }) => port);
  await using nginx = await startNginx(folder, forReplicas(ports));
  const tally = new Tally();
  await using members = new Many<Member>();
  while (members.length < subscribers) members.push(...(await openProject(nginx.port, members.length, tally)));
  const areSubscribed = () => members.every(({ isSubscribed }) => isSubscribed);
  await eventually('all members have subscribed', areSubscribed, 60_000);

  tally.requests = 0;
  const begun = performance.now();
  const stop = new AbortController();
  const writing = addTasks(members.slice(0, members.length / 2), rate, stop.signal);
  try {
    for (const replica of replicas) {
      await sleep(pauseSeconds * 1_000);
      await replica.stop();
      await replica.start(root);
      if (tally.failures.length > 0)
        console.error(
          nginx
            .errors()
            .match(/.*"POST .*/g)
            ?.slice(-100)
            .join('\n'),
        );
      console.error(`a replica is restarted; ${tally.failures.length} requests have failed so far`);
    }
    await eventually('all members have subscribed again', areSubscribed).catch(console.error);
  } finally {
    stop.abort();
  }
  const seconds = (performance.now() - begun) / 1_000;
  const answered = await writing;
  await sleep(pauseSeconds * 1_000);
  return { tally, seconds, lost: tally.faultyEvents + (await differences(members, answered)) };
}

async function openProject(port: number, first: number, tally: Tally): Promise<readonly Member[]> {
  const project = `p${first}`;
  const names = Array.from({ length: membersOfProject }, (_, index) => `u${first + index}`);
  const members = await Promise.all(
    names.map((name) => Member.signIn(`http://127.0.0.1:${port}`, name, project, tally)),
  );
  const document = { _id: project, members: Object.fromEntries(names.map((name) => [name, true])) };
  if (!(await members[0]?.write('projects', document))) throw new Error(`no project: ${tally.failures}`);
  for (const member of members) member.subscribe();
  return members;
}

/** Writes on schedule, without waiting for answers. @returns the ids of the answered writes */
async function addTasks(writers: readonly Member[], rate: number, stop: AbortSignal): Promise<readonly string[]> {
  const begun = performance.now();
  const writes: Promise<readonly string[]>[] = [];
  let running = 0;
  while (!stop.aborted) {
    while (running < mostRunning && writes.length < ((performance.now() - begun) * rate) / 1_000) {
      const writer = writers[writes.length % writers.length];
      if (writer === undefined) throw new Error('--subscribers is too small');
      const task = { _id: `t${writes.length}`, project: writer.project, title: 'Ebb and flood' };
      running += 1;
      const written = writer.write('tasks', task).finally(() => (running -= 1));
      writes.push(written.then((isAnswered) => (isAnswered ? [task._id] : [])));
    }
    await sleep(2);
  }
  return (await Promise.all(writes)).flat();
}

async function differences(members: readonly Member[], answered: readonly string[]): Promise<number> {
  const byProject = new Map<string, readonly string[]>();
  let count = 0;
  for (const member of members) {
    const stored = byProject.get(member.project) ?? (await member.stored());
    if (stored.length >= mostTasks) throw new Error('a project has too many tasks: lower --rate');
    byProject.set(member.project, stored);
    const common = stored.filter((id) => member.tasks.has(id)).length;
    count += stored.length + member.tasks.size - 2 * common;
  }
  const all = new Set([...byProject.values()].flat());
  return count + answered.filter((id) => !all.has(id)).length;
}

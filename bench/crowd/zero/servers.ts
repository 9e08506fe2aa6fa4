/** PostgreSQL, the query server and zero-cache, and what they use together. Needs Linux. */
import { execFileSync, type SpawnOptions } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { type Child, onPath, startChild } from '../../../test/servers/child.ts';
import { freePort } from '../../../test/servers/free-port.ts';
import { findProgram } from '../../../test/servers/programs.ts';
import { processorSeconds } from '../../attachments/processes.ts';

const zeroCache = join(import.meta.dirname, 'node_modules/@rocicorp/zero/out/zero/src/cli.js');

/** Nothing is inherited: variables of OpenTelemetry or of a cloud would make Zero call other hosts. */
export const environment = {
  PATH: process.env.PATH,
  NODE_ENV: 'production',
  DO_NOT_TRACK: '1',
  ZERO_ENABLE_TELEMETRY: 'false',
};

/** Debian has the programs of the server outside PATH. */
function findPostgres(): string | undefined {
  const debian = '/usr/lib/postgresql';
  const paths = existsSync(debian) ? readdirSync(debian).map((version) => join(debian, version, 'bin/postgres')) : [];
  return [...paths, 'postgres'].map(onPath).find((path) => path !== undefined);
}

export type Programs = Readonly<Record<'node' | 'postgres', string>>;

export function findPrograms(): Programs | { readonly reason: string } {
  const [node, postgres] = [findProgram('node24'), findPostgres()];
  if (!existsSync(zeroCache)) return { reason: 'Zero is not installed: run npm ci --prefix bench/crowd/zero' };
  if (node === undefined) return { reason: 'Node 24 is not installed: run npm run setup' };
  if (postgres === undefined) return { reason: 'PostgreSQL is not installed: run apt-get install postgresql' };
  return { node, postgres };
}

/** Workers may end at any time. */
function unlessEnded<Result>(use: () => Result): Result | undefined {
  try {
    return use();
  } catch (error) {
    if (['ENOENT', 'ESRCH'].includes(Object(error).code)) return undefined;
    throw error;
  }
}

const about = (id: number, file: string) => unlessEnded(() => readFileSync(`/proc/${id}/${file}`, 'utf8')) ?? '';
const treeOf = (id: number): number[] => [
  id,
  ...(about(id, `task/${id}/children`).match(/\d+/g) ?? []).map(Number).flatMap(treeOf),
];
const idsOf = ({ process: { pid, exitCode, signalCode } }: Child) =>
  pid === undefined || (exitCode ?? signalCode) !== null ? [] : treeOf(pid);

export class Servers implements AsyncDisposable {
  readonly #folder: string;
  readonly #isTemporary: boolean;
  /** PostgreSQL is the first. */
  readonly #children: Child[] = [];
  /** Keeps the time of workers that have ended. */
  readonly #secondsById = new Map<number, number>();
  #isStopped = false;

  /** @param keptFolder keeps the database and Zero's replica for later runs. Every user must be able to reach it. */
  constructor(keptFolder?: string) {
    this.#isTemporary = keptFolder === undefined;
    this.#folder = keptFolder ?? mkdtempSync(join(tmpdir(), 'tideline-zero-'));
    mkdirSync(this.#folder, { recursive: true });
  }

  /** The last output of a server that has ended. */
  get failure(): string | undefined {
    return this.#children.find((child) => idsOf(child).length === 0)?.lastWords;
  }

  async startPostgres(postgres: string, port: number): Promise<void> {
    const folder = join(this.#folder, 'postgres');
    // PostgreSQL refuses to run as root.
    const id = (option: string) => Number(execFileSync('id', [option, 'nobody']));
    const user = process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : undefined;
    chmodSync(this.#folder, 0o711);
    const isNew = !existsSync(folder);
    if (isNew) mkdirSync(folder);
    if (user !== undefined) chownSync(folder, user.uid, user.gid);
    const options = { ...user, cwd: folder };
    const initial = ['-D', folder, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C', '--no-sync'];
    if (isNew) execFileSync(join(postgres, '../initdb'), initial, options);
    const settings = ['-D', folder, '-h', '127.0.0.1', '-p', `${port}`, '-k', '', '-c', 'wal_level=logical'];
    await this.#start(postgres, settings, options).said('ready to accept connections');
  }

  /** @param app the script of the query server, from this folder */
  async startZero(node: string, port: number, databaseUrl: string, app: string): Promise<void> {
    const [queryPort, streamerPort] = [await freePort(), await freePort()];
    await this.#start(node, [join(import.meta.dirname, app), `${queryPort}`, databaseUrl]).said('listening');
    const env = {
      ...environment,
      NODE_OPTIONS: `--import=${new URL('preload.ts', import.meta.url)}`,
      TMPDIR: this.#folder,
      ZERO_UPSTREAM_DB: databaseUrl,
      ZERO_REPLICA_FILE: join(this.#folder, 'replica.db'),
      ZERO_PORT: `${port}`,
      ZERO_CHANGE_STREAMER_PORT: `${streamerPort}`,
      ZERO_CHANGE_STREAMER_ADDRESS: `127.0.0.1:${streamerPort}`,
      ZERO_ADMIN_PASSWORD: randomUUID(),
      ZERO_NUM_SYNC_WORKERS: '1',
      ZERO_QUERY_URL: `http://127.0.0.1:${queryPort}/query`,
      // Zero wants both before it leaves tokens to the app.
      ZERO_MUTATE_URL: `http://127.0.0.1:${queryPort}/mutate`,
      // Log lines would count as its work.
      ZERO_LOG_LEVEL: 'error',
    };
    this.#start(node, [zeroCache], { env });
    while (!(await fetch(`http://127.0.0.1:${port}`).catch(() => undefined))?.ok) await this.#pause();
  }

  /** The processor time of some work and of what the servers do after it, such as storing views, in milliseconds. */
  async timeOf(work: () => Promise<unknown>): Promise<number> {
    const begun = this.#milliseconds();
    await work();
    for (;;) {
      const before = this.#milliseconds();
      await this.#pause();
      const now = this.#milliseconds();
      if (now - before < 2 && !this.#ids().some((id) => /^State:\s*[RD]/m.test(about(id, 'status'))))
        return now - begun;
    }
  }

  /** Without files and shared memory, which each process would count again. */
  residentKilobytes(): number {
    const kibibytesOf = (id: number) => Number(/^RssAnon:\s*(\d+)/m.exec(about(id, 'status'))?.[1] ?? 0);
    return 1.024 * this.#ids().reduce((sum, id) => sum + kibibytesOf(id), 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isStopped = true;
    const [database, ...others] = this.#children;
    for (const id of others.flatMap(idsOf)) unlessEnded(() => process.kill(id, 'SIGKILL'));
    // After SIGKILL the shared memory of PostgreSQL would stay.
    await Promise.all([database?.end('SIGQUIT'), ...others.map((child) => child.end('SIGKILL'))]);
    if (this.#isTemporary) rmSync(this.#folder, { recursive: true });
  }

  #start(command: string, args: readonly string[], options: SpawnOptions = {}): Child {
    if (this.#isStopped) throw new Error('the servers are stopped');
    const child = startChild(command, args, { cwd: this.#folder, env: environment, ...options });
    this.#children.push(child);
    return child;
  }

  async #pause(): Promise<void> {
    await sleep(25);
    if (this.#isStopped) throw new Error('the servers are stopped');
  }

  #ids(): number[] {
    return this.#children.flatMap(idsOf);
  }

  #milliseconds(): number {
    for (const id of this.#ids()) unlessEnded(() => this.#secondsById.set(id, processorSeconds([id])));
    return 1_000 * [...this.#secondsById.values()].reduce((sum, seconds) => sum + seconds, 0);
  }
}

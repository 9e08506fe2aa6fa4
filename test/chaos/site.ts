/** The site of a chaos run: a Redis, and replica processes, each with its own disk and network. */
import { cp, mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { bundled } from '../servers/bundled.ts';
import { type Child, startChild } from '../servers/child.ts';
import { freePort } from '../servers/free-port.ts';
import { startProxy, type Proxy as TcpProxy } from '../servers/proxy.ts';
import { type RedisServer, startRedis } from '../servers/redis.ts';
import { answerOf, type Environment } from '../servers/tideline.ts';
import type { ChaosBucket } from './bucket.ts';

const replicaArguments = [bundled(join(import.meta.dirname, 'replica.ts'))];

/** Short waits and small sizes, so that seconds show what otherwise takes hours and gigabytes. */
const timing = {
  contextMilliseconds: 60_000,
  newLogKeepMilliseconds: 3_000,
  snapshotMinimumBytes: 20_000,
  leaseMilliseconds: 3_000,
  chunkKeepMilliseconds: 30_000,
  keepMilliseconds: 500,
  siteMilliseconds: 3_000,
  bucketLogBytes: 40_000,
  bucketIntervalMilliseconds: 5_000,
  bucketGraceMilliseconds: 15_000,
};

const root = resolve(import.meta.dirname, '../..');
const requestMilliseconds = 8_000;

export interface AskOptions {
  readonly idempotencyKey?: string;
  readonly causality?: object;
  /** A user's. Without it, the request is the admin's. */
  readonly token?: string;
  /** How long the client waits for the answer. */
  readonly milliseconds?: number;
}

/** The state that a replica reports about itself. */
export interface Standing {
  readonly connected: boolean;
  readonly unsent: number;
  readonly at: Place | undefined;
}

interface Place {
  readonly log: string | null | undefined;
  readonly position: number;
}

interface SiteOptions {
  readonly bucket?: ChaosBucket | undefined;
  /** Of the replicas. */
  readonly names?: readonly string[];
}

export class ReplicaProcess implements AsyncDisposable {
  readonly name: string;
  readonly proxy: TcpProxy;
  readonly #folder: string;
  readonly #port: number;
  readonly #reached: { port: number };
  #child: Child | undefined;
  /** Further settings, and the variables that the definitions name. */
  variables: Environment = {};

  /** @param redis undefined for an embedded site */
  static async open(name: string, folder: string, redis: RedisServer | undefined): Promise<ReplicaProcess> {
    const reached = { port: redis?.port ?? 0 };
    return new ReplicaProcess(name, folder, await freePort(), await startProxy(reached), reached);
  }

  /** @param reached the port to which its network leads; 0 if it has no Redis */
  private constructor(name: string, folder: string, port: number, proxy: TcpProxy, reached: { port: number }) {
    this.name = name;
    this.proxy = proxy;
    this.#folder = folder;
    this.#port = port;
    this.#reached = reached;
  }

  /** Leads its network to another Redis. */
  lead(redis: RedisServer): void {
    this.#reached.port = redis.port;
    this.proxy.cut();
    this.proxy.heal();
  }

  get url(): string {
    return `http://127.0.0.1:${this.#port}`;
  }

  get socketUrl(): string {
    return `ws://127.0.0.1:${this.#port}/graphql`;
  }

  get folder(): string {
    return this.#folder;
  }

  get isRunning(): boolean {
    return this.#child !== undefined;
  }

  /** Starts the process. Resolves once it listens. */
  async start(): Promise<void> {
    const child = startChild(process.execPath, replicaArguments, {
      cwd: root,
      env: {
        ...process.env,
        PORT: String(this.#port),
        REPLICA_ID: this.name,
        DATA_DIR: this.#folder,
        ...(this.#reached.port !== 0 && { REDIS_URL: `redis://127.0.0.1:${this.proxy.port}` }),
        LOG_LEVEL: 'info',
        SHUTDOWN_DELAY_SECONDS: '1',
        TIMING: JSON.stringify(timing),
        COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
        ...this.variables,
      },
    });
    this.#child = child;
    await child.said('listening at');
  }

  kill(): Promise<void> {
    return this.#end('SIGKILL');
  }

  stop(): Promise<void> {
    return this.#end('SIGTERM');
  }

  /** Kills the process, and deletes its folder. */
  async wipe(): Promise<void> {
    await this.kill();
    await rm(this.#folder, { recursive: true, force: true });
  }

  pause(): void {
    this.#child?.process.kill('SIGSTOP');
  }

  resume(): void {
    this.#child?.process.kill('SIGCONT');
  }

  /** Sends an operation by POST. @throws {Error} no answer came */
  async ask(query: string, variables: object = {}, options: AskOptions = {}) {
    const {
      idempotencyKey,
      causality,
      token = this.variables.ADMIN_SECRET,
      milliseconds = requestMilliseconds,
    } = options;
    const response = await fetch(`${this.url}/graphql`, {
      method: 'POST',
      headers: {
        'content-type': 'application/json',
        ...(idempotencyKey && { 'idempotency-key': idempotencyKey }),
        ...(token && { authorization: `Bearer ${token}` }),
      },
      body: JSON.stringify({ query, variables, extensions: causality && { causality } }),
      signal: AbortSignal.timeout(milliseconds),
    });
    return answerOf(response);
  }

  /** @returns undefined if the replica does not answer, or is not ready */
  async standing(): Promise<Standing | undefined> {
    try {
      const { data } = await this.ask('{ replica { connected unsent version { log position } } }');
      const { replica } = data as { replica: { connected: boolean; unsent: number; version: readonly Place[] } };
      return { connected: replica.connected, unsent: replica.unsent, at: replica.version[0] };
    } catch {
      return undefined;
    }
  }

  /** @returns its health report, and its log since the last start */
  async problem(): Promise<string> {
    const health = await fetch(`${this.url}/health/ready`, { signal: AbortSignal.timeout(requestMilliseconds) }).then(
      (response) => response.text(),
      (error: unknown) => String(error),
    );
    return `${this.name} ${health}\n${this.#child?.lastWords ?? 'it does not run'}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.kill();
    await this.proxy[Symbol.asyncDispose]();
  }

  async #end(signal: NodeJS.Signals): Promise<void> {
    await this.#child?.end(signal);
    this.#child = undefined;
  }
}

export class Site implements AsyncDisposable {
  readonly redis: RedisServer;
  readonly replicas: readonly ReplicaProcess[];
  /** Undefined if the snapshots are in Redis. */
  readonly bucket: ChaosBucket | undefined;
  readonly #folder: string;
  readonly #copy: string;

  static async open(given: Environment, options: SiteOptions): Promise<Site> {
    const { bucket, names = ['a', 'b', 'c'] } = options;
    const variables = { ...given, ...bucket?.environment };
    const redis = await startRedis();
    const folder = await mkdtemp(join(tmpdir(), 'tideline-chaos-'));
    const replicas: ReplicaProcess[] = [];
    for (const name of names) replicas.push(await ReplicaProcess.open(name, join(folder, name), redis));
    for (const replica of replicas) replica.variables = variables;
    await Promise.all(replicas.map((replica) => replica.start()));
    return new Site(redis, replicas, folder, bucket);
  }

  private constructor(redis: RedisServer, replicas: readonly ReplicaProcess[], folder: string, bucket?: ChaosBucket) {
    this.bucket = bucket;
    this.redis = redis;
    this.replicas = replicas;
    this.#folder = folder;
    this.#copy = join(folder, 'redis-copy');
  }

  /** Copies Redis' files as they are now. Redis may run meanwhile. */
  async copyRedis(): Promise<void> {
    await rm(this.#copy, { recursive: true, force: true });
    await cp(this.redis.folder, this.#copy, { recursive: true });
  }

  /** Restarts Redis with the copied files, or with none. */
  async restartRedisWith(files: 'the copy' | 'nothing'): Promise<void> {
    await this.redis.kill();
    await exchangeFiles(this.redis, files === 'the copy' ? this.#copy : undefined);
    await this.redis.restart();
  }

  /** Starts a second Redis with the present data of the first. */
  async twin(): Promise<RedisServer> {
    const twin = await startRedis();
    await twin.kill();
    await this.copyRedis();
    await exchangeFiles(twin, this.#copy);
    await twin.restart();
    return twin;
  }

  /** The state in Redis: the log's id, the snapshot's generation, and the number of log entries. */
  async stored(): Promise<{
    readonly log: string | null;
    readonly generation: string | null;
    readonly entries: number;
  }> {
    const { client } = this.redis;
    const log = await client.hget('{tideline}:log', 'id');
    const generation = await client.hget('{tideline}:snapshot', 'generation');
    return { log, generation, entries: log === null ? 0 : await client.xlen(`{tideline}:log:${log}`) };
  }

  /** N3. Whether the bucket has a copy of the manifest in Redis, and Redis has no chunk. */
  async isAllInBucket(): Promise<boolean> {
    const { generation } = await this.stored();
    const keys = (await this.bucket?.keys()) ?? [];
    const hasCopy = keys.some((key) => key.includes('/manifests/') && key.endsWith(`_${generation}`));
    return hasCopy && (await this.redis.client.keys('tideline:snapshot:*')).length === 0;
  }

  /** Starts a replica with an empty disk. */
  async freshReplica(): Promise<ReplicaProcess> {
    const fresh = await ReplicaProcess.open('fresh', await mkdtemp(join(this.#folder, 'fresh-')), this.redis);
    fresh.variables = this.replicas[0]?.variables ?? {};
    await fresh.start();
    return fresh;
  }

  /**
   * Waits until all replicas are connected, have nothing unsent, and are at the end of the log.
   * @returns undefined if they are; the state of each replica if the time runs out
   */
  async healed(replicas: readonly ReplicaProcess[], patienceMilliseconds: number): Promise<string | undefined> {
    const until = performance.now() + patienceMilliseconds;
    for (;;) {
      const from = await this.#endOfLog();
      const standings = await Promise.all(replicas.map((replica) => replica.standing()));
      const to = await this.#endOfLog();
      // Clients keep writing: on a busy machine the log never stands still while all replicas answer.
      const isAtEnd = (at: Place | undefined) =>
        at !== undefined &&
        at.log === from.log &&
        at.log === to.log &&
        from.position <= at.position &&
        at.position <= to.position;
      const areHealed = standings.every(
        (standing) => standing?.connected && standing.unsent === 0 && isAtEnd(standing.at),
      );
      if (areHealed) return undefined;
      if (performance.now() > until) {
        const problems = await Promise.all(replicas.map((replica) => replica.problem()));
        const lines = standings.map((standing, index) => `${JSON.stringify(standing)} ${problems[index]}`);
        return [`Redis ${JSON.stringify(await this.stored())}`, ...lines].join('\n');
      }
      await sleep(100);
    }
  }

  async #endOfLog(): Promise<Place> {
    const [log, position] = await this.redis.client.hmget('{tideline}:log', 'id', 'position');
    return { log, position: Number(position) };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.replicas.map((replica) => replica[Symbol.asyncDispose]()));
    await this.redis[Symbol.asyncDispose]();
    await rm(this.#folder, { recursive: true, force: true });
  }
}

async function exchangeFiles({ folder }: RedisServer, copy: string | undefined): Promise<void> {
  await rm(folder, { recursive: true, force: true });
  if (copy === undefined) await mkdir(folder);
  else await cp(copy, folder, { recursive: true });
}

/** Real Redis servers for tests: on a free loopback port, in a folder of their own. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Redis } from 'ioredis';
import { type Child, startChild } from './child.ts';
import { freePort } from './free-port.ts';
import { program } from './programs.ts';

export interface RedisServerOptions {
  /** By default a free one. */
  readonly port?: number;
  /** Whether it keeps an append-only file, so that acknowledged writes survive a restart. True by default. */
  readonly appendOnly?: boolean;
  /** More of its settings, as on its command line: { maxmemory: '10mb' }. */
  readonly settings?: Readonly<Record<string, string>>;
}

export interface RedisServer extends AsyncDisposable {
  readonly port: number;
  readonly url: string;
  /** The folder with its files. Tests may copy and exchange them while it does not run. */
  readonly folder: string;
  /** A connection for the test. The methods below use it, too. */
  readonly client: Redis;
  /** Shuts it down cleanly. */
  stop(): Promise<void>;
  /** kill -9 */
  kill(): Promise<void>;
  /** Starts it again after stop or kill: same port, same folder. */
  restart(): Promise<void>;
  /** SIGSTOP: its sockets stay open, but it does not answer. */
  pause(): void;
  resume(): void;
  /** FLUSHALL. */
  wipe(): Promise<void>;
  /** CONFIG SET. */
  configure(setting: string, value: string): Promise<void>;
}

export const serverBinary = (): string => program('redis-server');

export async function startRedis(options: RedisServerOptions = {}): Promise<RedisServer> {
  const { appendOnly = true, settings = {}, port = await freePort() } = options;
  const folder = await mkdtemp(join(tmpdir(), 'tideline-redis-'));
  const all = {
    port: String(port),
    bind: '127.0.0.1',
    dir: folder,
    save: '',
    appendonly: appendOnly ? 'yes' : 'no',
    // Redis' default may delay a write by two seconds while the disk is busy: a kill -9 then loses acknowledged writes.
    appendfsync: 'always',
    // By default a master waits five seconds for more replicas before it sends its data.
    'repl-diskless-sync-delay': '0',
    ...settings,
  };
  const args = Object.entries(all).flatMap(([setting, value]) => [`--${setting}`, value]);
  const client = new Redis({ port, lazyConnect: true, retryStrategy: () => 50, maxRetriesPerRequest: null });
  client.on('error', () => undefined);
  let child = await start(args);

  const end = async (signal: NodeJS.Signals) => {
    client.disconnect();
    await child.end(signal);
    // The process may end before the socket closes, and tests ask the client's status whether the server runs.
    if (client.status === 'ready') await new Promise((closed) => client.once('close', closed));
  };
  const restart = async () => {
    child = await start(args);
    await client.connect().catch(() => undefined);
    await client.ping();
  };
  await client.connect();

  return {
    port,
    url: `redis://127.0.0.1:${port}`,
    folder,
    client,
    stop: () => end('SIGTERM'),
    kill: () => end('SIGKILL'),
    restart,
    pause: () => void child.process.kill('SIGSTOP'),
    resume: () => void child.process.kill('SIGCONT'),
    async wipe() {
      await client.flushall();
    },
    async configure(setting, value) {
      await client.config('SET', setting, value);
    },
    async [Symbol.asyncDispose]() {
      await end('SIGKILL');
      await rm(folder, { recursive: true, force: true });
    },
  };
}

/** Resolves when it accepts connections and has loaded its data. */
async function start(args: readonly string[]): Promise<Child> {
  const child = startChild(serverBinary(), args);
  await child.said('Ready to accept connections');
  return child;
}

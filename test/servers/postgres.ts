/** A PostgreSQL of the test's own, on loopback. */
import { execFile, execFileSync } from 'node:child_process';
import { chown, mkdtemp, realpath, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { promisify } from 'node:util';
import { type Child, startChild } from './child.ts';
import { freePort } from './free-port.ts';
import { program } from './programs.ts';

const run = promisify(execFile);

export interface Postgres extends AsyncDisposable {
  readonly url: string;
  /** The folder of psql. */
  readonly programs: string;
  /** The end of the server's log. */
  readonly log: string;
  /** @returns a line for each row, with `|` between its values */
  sql(text: string): Promise<string>;
  stop(): Promise<void>;
  start(): Promise<void>;
}

/** PostgreSQL refuses to run as root. */
function owner(): { readonly uid: number; readonly gid: number } | undefined {
  const id = (option: string) => Number(execFileSync('id', [option, 'nobody']));
  return process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : undefined;
}

export async function startPostgres(): Promise<Postgres> {
  const programs = dirname(await realpath(program('postgres')));
  const [user, port] = [owner(), await freePort()];
  const folder = await mkdtemp(join(tmpdir(), 'tideline-postgres-'));
  if (user !== undefined) await chown(folder, user.uid, user.gid);
  const options = { ...user, cwd: folder };
  const cluster = ['-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C', '--no-sync'];
  await run(join(programs, 'initdb'), ['-D', folder, ...cluster], options);

  let server: Child | undefined;
  async function start(): Promise<void> {
    const settings = ['-h', '127.0.0.1', '-p', `${port}`, '-k', '', '-F', '-c', 'timezone=UTC'];
    server = startChild(join(programs, 'postgres'), ['-D', folder, ...settings], options);
    await server.said('ready to accept connections');
  }
  // After SIGKILL, its workers and its shared memory would stay.
  const stop = async () => server?.end('SIGINT');
  await start();

  const url = `postgres://postgres@127.0.0.1:${port}/postgres`;
  return {
    url,
    programs,
    get log() {
      return server?.lastWords ?? '';
    },
    sql: async (text) => (await run(join(programs, 'psql'), [url, '-qAtX', '-c', text])).stdout.trim(),
    start,
    stop,
    async [Symbol.asyncDispose]() {
      await stop();
      await rm(folder, { recursive: true });
    },
  };
}

/** PostgreSQL with its default settings, behind PostGraphile. */
import { execFile, execFileSync } from 'node:child_process';
import { chownSync, existsSync, mkdirSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import { SignJWT } from 'jose';
import { type Child, onPath, startChild } from '../../test/servers/child.ts';
import { freePort } from '../../test/servers/free-port.ts';
import { processorSeconds } from '../attachments/processes.ts';
import { member, type Row, type Rows } from './data.ts';
import { type Ask, bytesOf, dataOf, idle, type Load, post, type Server, type User, writeRows } from './server.ts';

const peer = join(import.meta.dirname, 'postgraphile');
const secret = 'only for measurements, 32 characters';
const run = promisify(execFile);

/** Debian has the programs of the server outside PATH. */
function program(name: string): string {
  const debian = '/usr/lib/postgresql';
  const folders = existsSync(debian) ? readdirSync(debian).map((version) => join(debian, version, 'bin', name)) : [];
  const found = [...folders, name].map(onPath).find((path) => path !== undefined);
  if (found === undefined) throw new Error(`${name} is not installed: run apt-get install postgresql`);
  return found;
}

/** PostgreSQL refuses to run as root. */
function owner(): { readonly uid: number; readonly gid: number } | undefined {
  const id = (option: string) => Number(execFileSync('id', [option, 'nobody']));
  return process.getuid?.() === 0 ? { uid: id('-u'), gid: id('-g') } : undefined;
}

const tokenOf = (role: User, subject = member): Promise<string> =>
  new SignJWT({ sub: subject, role, aud: 'postgraphile' })
    .setProtectedHeader({ alg: 'HS256' })
    .sign(Buffer.from(secret));

/** A line for COPY. The data has no tabs, commas or quotes. */
const lineOf = (row: Row): string =>
  Object.values(row)
    .map((value) => (typeof value === 'object' ? `{${value.join()}}` : value))
    .join('\t');

export class Postgres implements Server, AsyncDisposable {
  readonly kind = 'postgres';
  readonly #folder: string;
  readonly #database: Child;
  readonly #address: string;
  #graphql: { readonly child: Child; readonly url: string; readonly tokens: Record<User, string> } | undefined;

  private constructor(folder: string, database: Child, port: number) {
    this.#folder = folder;
    this.#database = database;
    this.#address = `postgres://postgres@127.0.0.1:${port}/postgres`;
  }

  /** Starts a database with empty tables. @param folder must not exist yet */
  static async start(folder: string): Promise<Postgres> {
    const [user, port] = [owner(), await freePort()];
    mkdirSync(folder);
    if (user !== undefined) chownSync(folder, user.uid, user.gid);
    const options = { ...user, cwd: folder };
    await run(program('initdb'), ['-D', folder, '-U', 'postgres', '-A', 'trust', '-E', 'UTF8', '--locale=C'], options);
    const database = startChild(
      program('postgres'),
      ['-D', folder, '-h', '127.0.0.1', '-p', `${port}`, '-k', ''],
      options,
    );
    await database.said('ready to accept connections');
    const postgres = new Postgres(folder, database, port);
    await postgres.sql('-f', join(peer, 'tables.sql'));
    return postgres;
  }

  /** @param options those of psql @returns its output */
  async sql(...options: readonly string[]): Promise<string> {
    return (await run(program('psql'), [this.#address, '-qAtX', '-v', 'ON_ERROR_STOP=1', ...options])).stdout.trim();
  }

  /** @param then options of psql that say what follows the copying */
  async load(rows: Rows, ...then: readonly string[]): Promise<Load> {
    const pathOf = (table: string) => `${this.#folder}-${table}.tsv`;
    let count = 0;
    for (const [table, some] of Object.entries(rows)) count += await writeRows(pathOf(table), some(), lineOf);
    const copying = Object.keys(rows).flatMap((table) => ['-c', `\\copy app.${table} from '${pathOf(table)}'`]);
    const [before, begun] = [await this.seconds(), performance.now()];
    await this.sql(...copying, ...then);
    const seconds = (performance.now() - begun) / 1_000;
    await idle(this);
    for (const table of Object.keys(rows)) rmSync(pathOf(table));
    return { rows: count, seconds, processorSeconds: (await this.seconds()) - before };
  }

  loadAndIndex(rows: Rows): Promise<Load> {
    return this.load(rows, '-f', join(peer, 'indexes.sql'));
  }

  async bytes(): Promise<{ readonly all: number; readonly log: number }> {
    await this.sql('-c', 'checkpoint');
    return { all: bytesOf(this.#folder), log: bytesOf(join(this.#folder, 'pg_wal')) };
  }

  /** Starts PostGraphile, with the options that its guide recommends for production. */
  async serve(): Promise<void> {
    const port = await freePort();
    const options = [
      ...['--connection', this.#address, '--schema', 'app', '--host', '127.0.0.1', '--port', `${port}`],
      ...['--append-plugins', 'postgraphile-plugin-connection-filter'],
      ...['--jwt-secret', secret, '--no-setof-functions-contain-nulls', '--disable-query-log', '--disable-graphiql'],
    ];
    const env = { ...process.env, NODE_ENV: 'production' };
    const child = startChild(process.execPath, ['node_modules/postgraphile/cli.js', ...options], { cwd: peer, env });
    const tokens = { member: await tokenOf('member'), admin: await tokenOf('admin') };
    this.#graphql = { child, url: `http://127.0.0.1:${port}/graphql`, tokens };
    await child.said('listening');
  }

  async request(user: User, query: string, variables: object): Promise<unknown> {
    if (this.#graphql === undefined) throw new Error('PostGraphile was not started');
    return dataOf(await (await post(this.#graphql.url, this.#graphql.tokens[user], query, variables)).json());
  }

  async signIn(subject: string): Promise<Ask> {
    if (this.#graphql === undefined) throw new Error('PostGraphile was not started');
    const { url } = this.#graphql;
    const token = await tokenOf('member', subject);
    return async (query, variables) => dataOf(await (await post(url, token, query, variables)).json());
  }

  async seconds(): Promise<number> {
    const main = this.#database.process.pid ?? 0;
    const others = this.#graphql?.child.process.pid ?? [];
    for (;;) {
      const ended = endedSeconds(main);
      const children = readFileSync(`/proc/${main}/task/${main}/children`, 'utf8').match(/\d+/g) ?? [];
      try {
        const running = processorSeconds([main, ...children.map(Number)].concat(others));
        if (ended === endedSeconds(main)) return ended + running;
      } catch (error) {
        // A worker of the database may end just now.
        if (children.every((id) => existsSync(`/proc/${id}`))) throw error;
      }
      await sleep(1);
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#graphql?.child.end('SIGKILL');
    // After SIGKILL its workers and its shared memory would stay.
    await this.#database.end('SIGQUIT');
  }
}

/** The processor time of the children of a process that have ended. Linux counts it in hundredths of a second. */
function endedSeconds(processId: number): number {
  const [user = 0, system = 0] = readFileSync(`/proc/${processId}/stat`, 'utf8').split(' ').slice(15, 17).map(Number);
  return (user + system) / 100;
}

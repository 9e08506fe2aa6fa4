/** A build's server on Redis. It keeps its port through deploys and restores. */
import { execFile } from 'node:child_process';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual, promisify } from 'node:util';
import { adminSecret, jwtSecret } from '../../../test/server/identity/tokens.ts';
import { type Child, startChild } from '../../../test/servers/child.ts';
import { freePort } from '../../../test/servers/free-port.ts';
import { type RedisServer, startRedis } from '../../../test/servers/redis.ts';
import { dataOf, post } from '../../app/server.ts';
import type { Issue } from '../lists.ts';
import { type Build, definitionsFile } from './builds.ts';
import { tablesOf } from './issues.ts';

const upsertMany = `mutation ($collection: String!, $documents: [JSON!]!) {
  upsertMany(collection: $collection, documents: $documents) { __typename } }`;

export class Site implements AsyncDisposable {
  readonly build: Build;
  readonly port: number;
  readonly #redis: RedisServer;
  readonly #folder = mkdtempSync(join(tmpdir(), 'tideline-bench-'));
  readonly #deploys: string[] = [];
  #replicas = 0;
  #database = 0;
  #server: Child | undefined;

  private constructor(build: Build, redis: RedisServer, port: number) {
    this.build = build;
    this.port = port;
    this.#redis = redis;
  }

  static async open(build: Build, issues: Issue[]): Promise<Site> {
    const site = new Site(build, await startRedis(), await freePort());
    try {
      await site.restart();
      for (const [name, rows] of Object.entries(tablesOf(issues))) await site.upsert(name, rows());
      await site.#untilReady();
      return site;
    } catch (error) {
      await site[Symbol.asyncDispose]();
      throw error;
    }
  }

  async request(query: string, variables: object = {}): Promise<unknown> {
    return dataOf(await (await post(`${this.#url}/graphql`, adminSecret, query, variables)).json());
  }

  async upsert(collection: string, rows: readonly object[]): Promise<void> {
    for (let from = 0; from < rows.length; from += 500)
      await this.request(upsertMany, { collection, documents: rows.slice(from, from + 500) });
  }

  async restart(): Promise<void> {
    await this.#server?.end('SIGTERM');
    this.#server = startChild(process.execPath, ['dist/server/main.js'], this.#processOptions);
    await this.#untilReady();
  }

  deploy(change: 'field' | 'collection' | 'rule'): Promise<void> {
    this.#deploys.push(change);
    return this.restart();
  }

  replaceReplica(): Promise<void> {
    this.#replicas += 1;
    return this.restart();
  }

  async backUp(): Promise<void> {
    await this.#command('backup', join(this.#folder, 'backup'), '--url', this.#url);
  }

  async restore(): Promise<void> {
    await this.#server?.end('SIGTERM');
    this.#replicas += 1;
    this.#database += 1;
    await this.#command('restore', join(this.#folder, 'backup'));
    await this.restart();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#server?.end('SIGKILL');
    await this.#redis[Symbol.asyncDispose]();
    rmSync(this.#folder, { recursive: true });
  }

  get #url(): string {
    return `http://127.0.0.1:${this.port}`;
  }

  get #processOptions() {
    const env = {
      NODE_ENV: 'production',
      PORT: String(this.port),
      COLLECTIONS: definitionsFile,
      BENCH_DEPLOYS: this.#deploys.join(),
      DATA_DIR: join(this.#folder, `replica${this.#replicas}`),
      REDIS_URL: `redis://127.0.0.1:${this.#redis.port}/${this.#database}`,
      ADMIN_SECRET: adminSecret,
      JWT_SECRET: jwtSecret,
      PUBLIC_URL: 'https://api.example.org',
      CORS_ORIGINS: 'http://127.0.0.1:*',
      LOG_LEVEL: 'error',
    };
    return { cwd: this.build.folder, env };
  }

  #command(...words: readonly string[]): Promise<unknown> {
    return promisify(execFile)(process.execPath, ['dist/cli/main.js', ...words], this.#processOptions);
  }

  async #untilReady(): Promise<void> {
    const isReady = async () =>
      (await fetch(`${this.#url}/health/ready`)).ok &&
      isDeepStrictEqual(await this.request('{ replica { unindexedCount } }'), { replica: { unindexedCount: 0 } });
    while (!(await isReady().catch(() => false))) {
      if (this.#server?.process.exitCode !== null) throw new Error(`the server has ended: ${this.#server?.lastWords}`);
      await sleep(200);
    }
  }
}

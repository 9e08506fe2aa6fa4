/** The built server as an embedded site, and `tideline import` to fill it. */
import { execFile } from 'node:child_process';
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual, promisify } from 'node:util';
import { type Client, createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import type { Compiled } from '../children.ts';
import { Child } from '../site/child.ts';
import { member, type Rows } from './data.ts';
import { type Ask, dataOf, idle, type Load, post, type Server, type User, writeRows } from './server.ts';

export const root = join(import.meta.dirname, '../..');
export const adminSecret = 'the-admin-of-a-benchmark-32-characters';

/** One member sends hundreds of requests a second. */
export const withoutBudget = { CLIENT_COST_PER_MINUTE: '1000000000' };

export class Tideline implements Server, AsyncDisposable {
  readonly kind = 'tideline';
  readonly url: string;
  readonly tokens: Readonly<Record<User, string>>;
  /** The member's WebSocket. */
  readonly socket: Client;
  readonly #folder: string;
  readonly #child: Child;
  readonly #socketsBySubject = new Map<string, Client>();
  readonly #asksBySubject = new Map<string, Ask>();

  private constructor(folder: string, child: Child, port: number, token: string) {
    this.#folder = folder;
    this.#child = child;
    this.url = `http://127.0.0.1:${port}/graphql`;
    this.tokens = { member: token, admin: adminSecret };
    this.socket = createClient({
      url: this.url.replace('http', 'ws'),
      webSocketImpl: WebSocket,
      connectionParams: { authorization: `Bearer ${token}` },
      lazyCloseTimeout: 60_000,
    });
  }

  /** Waits until the server has checked its folder, which it does in the background. */
  static async start(
    compiled: Compiled,
    folder: string,
    settings: object = withoutBudget,
    checkout = root,
  ): Promise<Tideline> {
    const environment = {
      COLLECTIONS: join(import.meta.dirname, 'collections.ts'),
      DATA_DIR: folder,
      ADMIN_SECRET: adminSecret,
      PUBLIC_URL: 'https://api.example.org',
      LOG_LEVEL: 'error',
      ...settings,
    };
    const child = new Child(compiled.start('bench/built-server', [checkout], environment));
    // The child takes questions only once its server is ready, and Node keeps them until then.
    const tideline = new Tideline(folder, child, await child.askNumber('port'), `${await child.ask('token', member)}`);
    await idle(tideline);
    return tideline;
  }

  async load(rows: Rows): Promise<Load> {
    const pathOf = (collection: string) => `${this.#folder}-${collection}.jsonl`;
    let count = 0;
    for (const [name, some] of Object.entries(rows)) count += await writeRows(pathOf(name), some(), JSON.stringify);
    const env = { ...process.env, ADMIN_SECRET: adminSecret };
    const [before, begun] = [await this.seconds(), performance.now()];
    for (const name of Object.keys(rows)) {
      const command = [join(root, 'dist/cli/main.js'), 'import', name, pathOf(name), '--url', this.url];
      await promisify(execFile)(process.execPath, command, { env });
    }
    await this.indexed();
    const seconds = (performance.now() - begun) / 1_000;
    await idle(this);
    for (const name of Object.keys(rows)) rmSync(pathOf(name));
    return { rows: count, seconds, processorSeconds: (await this.seconds()) - before };
  }

  async request(user: User, query: string, variables: object): Promise<unknown> {
    if (!query.startsWith('subscription'))
      return dataOf(await (await post(this.url, this.tokens[user], query, variables)).json());
    return firstEvent(this.socket, query, variables);
  }

  async signIn(subject: string): Promise<Ask> {
    const known = this.#asksBySubject.get(subject);
    if (known !== undefined) return known;
    const token = await this.tokenOf(subject);
    const ask: Ask = async (query, variables) =>
      query.startsWith('subscription')
        ? firstEvent(this.#socketOf(subject, token), query, variables)
        : dataOf(await (await post(this.url, token, query, variables)).json());
    this.#asksBySubject.set(subject, ask);
    return ask;
  }

  #socketOf(subject: string, token: string): Client {
    const socket =
      this.#socketsBySubject.get(subject) ??
      createClient({
        url: this.url.replace('http', 'ws'),
        webSocketImpl: WebSocket,
        connectionParams: { authorization: `Bearer ${token}` },
        lazy: false,
      });
    this.#socketsBySubject.set(subject, socket);
    return socket;
  }

  async seconds(): Promise<number> {
    return (await this.#child.askNumber('cpu')) / 1e6;
  }

  async tokenOf(subject: string): Promise<string> {
    return `${await this.#child.ask('token', subject)}`;
  }

  heapBytes(): Promise<number> {
    return this.#child.askNumber('heap');
  }

  /** Resolves once all indexes serve. */
  async indexed(): Promise<void> {
    while (!(await this.#isIndexed())) await sleep(50);
  }

  async #isIndexed(): Promise<boolean> {
    const status = await this.request('admin', '{ replica { unindexedCount } }', {});
    return isDeepStrictEqual(status, { replica: { unindexedCount: 0 } });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.socket.dispose();
    for (const socket of this.#socketsBySubject.values()) await socket.dispose();
    await this.#child.end('SIGTERM');
  }
}

async function firstEvent(socket: Client, query: string, variables: object): Promise<unknown> {
  for await (const event of socket.iterate({ query, variables: { ...variables } })) return dataOf(event);
  throw new Error('a subscription ended without an event');
}

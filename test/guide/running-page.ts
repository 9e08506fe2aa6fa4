/** Runs the blocks of one page of the guide in order, as a reader would. */
import { mkdtemp, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import { getOperationAST, parse } from 'graphql';
import { type Client, createClient } from 'graphql-ws';
import { expect } from 'vitest';
import { WebSocket } from 'ws';
import { checkTable } from '../../cli/access/access-table.ts';
import { importFile } from '../../cli/import/import-file.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { adminSecret, bearer, jwtSecret, tokenOf } from '../server/identity/tokens.ts';
import { type Child, fromSource, startChild } from '../servers/child.ts';
import { type Answer, type EmbeddedServer, openServer } from '../servers/tideline.ts';
import { root } from '../tidy/source-files.ts';
import { OfflineTwin } from './offline-twin.ts';
import { admin, type Block, senderOf, visitor, withAddress } from './pages.ts';

export interface PageOptions {
  /** Whether the server knows tokens, and so enforces rules. */
  readonly hasUsers?: boolean;
  /** Whether offline devices run the operations, too, except those with the tag `server`. */
  readonly isOffline?: boolean;
}

export class RunningPage implements AsyncDisposable {
  readonly #options: PageOptions;
  #server: EmbeddedServer | undefined;
  #twin: OfflineTwin | undefined;
  /** By sender. */
  readonly #clients = new Map<string, Client>();
  #events: AsyncIterableIterator<unknown> | undefined;
  #collections = join(root, 'collections.ts');
  /** The answer to the last operation, for comparison with the next block. */
  #answer: unknown;
  #output = '';
  /** What the page has told its reader to put into an env file. */
  #settings: NodeJS.ProcessEnv = {};
  #watching: Child | undefined;
  readonly #folders: string[] = [];

  constructor(options: PageOptions = {}) {
    this.#options = options;
  }

  /** Starts a new server: without documents if the page defines its collections, otherwise with the sample data. */
  async open(collections?: string): Promise<EmbeddedServer> {
    await this.#close();
    if (collections !== undefined) {
      this.#collections = join(await this.#folder(), 'collections.ts');
      await writeFile(this.#collections, collections);
    }
    const secrets = this.#options.hasUsers && { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
    this.#server = await openServer({ COLLECTIONS: this.#collections, ...secrets });
    if (collections === undefined) await importSample(this.#server);
    else if (this.#options.isOffline) this.#twin = await OfflineTwin.open(this.#collections);
    return this.#server;
  }

  async run(block: Block): Promise<void> {
    const { language, tag, text } = block;
    if (language === 'ts' && tag === 'collections') {
      await this.open(text);
    } else if (tag === 'env') {
      this.#settings = { ...this.#settings, ...parseEnv(text) };
    } else if (language === 'yaml') {
      expect(checkTable(text, await loadDefinitions(this.#collections)).faults).toEqual([]);
    } else if (language === 'graphql') {
      await this.#runOperation(block);
    } else if (language === 'json' && tag === 'event') {
      const { value } = await (this.#events ?? fail('no subscription stands before it')).next();
      expect(value).toMatchObject(JSON.parse(text));
    } else if (language === 'json') {
      expect(this.#answer ?? fail('no operation stands before it')).toMatchObject(JSON.parse(text));
    } else if (language === 'text' && this.#watching !== undefined) {
      for (const piece of piecesOf(text)) await this.#watching.said(piece);
      await this.#watching.end('SIGTERM');
      this.#watching = undefined;
    } else if (language === 'text') {
      for (const piece of piecesOf(text)) expect(this.#output).toContain(piece);
    } else {
      await this.#runProgram(language, tag, text);
    }
  }

  async #runOperation(block: Block): Promise<void> {
    const { tag, text } = block;
    const server = this.#server ?? (await this.open());
    const sender = senderOf(block) ?? visitor;
    const headers = await headersOf(sender);
    const isSubscription = getOperationAST(parse(text))?.operation === 'subscription';
    if (isSubscription || tag === 'socket') {
      const client =
        this.#clients.get(sender) ??
        createClient({ url: server.socketUrl, webSocketImpl: WebSocket, connectionParams: headers });
      this.#clients.set(sender, client);
      const results = client.iterate({ query: text });
      if (isSubscription) this.#events = results;
      const { value } = await results.next();
      this.#answer = value;
    } else {
      const { data, errors }: Answer = await server.ask(text, {}, headers);
      this.#answer = errors.length > 0 ? { errors, data } : { data };
    }
    if (isSubscription) return;

    // A server without tokens allows everything, as the twin does for its admin.
    const twinSender = this.#options.hasUsers ? sender : admin;
    if (tag === 'server' || this.errors !== undefined) await this.#twin?.runOnline(text, twinSender);
    else await this.#twin?.runOffline(text, twinSender);
  }

  /** The errors of the last operation; undefined if it had none. */
  get errors(): unknown {
    return typeof this.#answer === 'object' && this.#answer !== null && 'errors' in this.#answer
      ? this.#answer.errors
      : undefined;
  }

  /** Runs a program to its end. With the tag `watch` it runs on until it has printed the text of the next block. */
  async #runProgram(language: string, tag: string, text: string): Promise<void> {
    const server = this.#server ?? (await this.open());
    // Without exec, a signal would end the command but not the shell that waits for it.
    const program = language === 'sh' && tag === 'watch' ? `exec ${text}` : text;
    const child = await startProgram(language, withAddress(program, server.url), await this.#folder(), this.#settings);
    if (tag === 'watch') {
      this.#watching = child;
      return;
    }
    await new Promise((ended) => child.process.once('close', ended));
    this.#output = child.lastWords;
    expect(child.process.exitCode, child.lastWords).toBe(0);
  }

  async #folder(): Promise<string> {
    const folder = await mkdtemp(join(tmpdir(), 'tideline-guide-'));
    this.#folders.push(folder);
    return folder;
  }

  async #close(): Promise<void> {
    await this.#watching?.end('SIGTERM');
    await this.#events?.return?.();
    for (const client of this.#clients.values()) await client.dispose();
    this.#clients.clear();
    await this.#twin?.[Symbol.asyncDispose]();
    await this.#server?.[Symbol.asyncDispose]();
    this.#events = this.#twin = this.#server = this.#watching = undefined;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#close();
    for (const folder of this.#folders) await rm(folder, { recursive: true, force: true });
  }
}

async function headersOf(sender: string): Promise<Record<string, string>> {
  if (sender === visitor) return {};
  return bearer(sender === admin ? adminSecret : await tokenOf({ sub: sender }));
}

/** Starts a block as a program in the root of the repository. A module can import the packages of the clients. */
export async function startProgram(
  language: string,
  text: string,
  folder: string,
  settings: NodeJS.ProcessEnv = {},
): Promise<Child> {
  const file = join(folder, language === 'sh' ? 'block.sh' : 'block.mts');
  const [command, args]: [string, string[]] =
    language === 'sh' ? ['bash', ['-eu', file]] : [process.execPath, [fromSource, file]];
  await symlink(join(root, 'test/clients/node_modules'), join(folder, 'node_modules'));
  await writeFile(file, text);
  return startChild(command, args, { cwd: root, env: { ...process.env, ...settings } });
}

/** What a program must print: the lines of a block, in which `…` stands for what differs each time. */
const piecesOf = (text: string): readonly string[] => text.split(/[\n…]/).map((piece) => piece.trim());

function fail(problem: string): never {
  throw new Error(problem);
}

export async function importSample(server: EmbeddedServer): Promise<void> {
  const path = join(root, 'node_modules/world-countries/countries.json');
  const stopped = new AbortController().signal;
  const url = `${server.url}/graphql`;
  const work = { collection: 'countries', path, url, idField: 'cca3', batchDocuments: 500, from: 1, stopped };
  expect(await importFile({ ...work, commandFrom: String })).toBe(0);
}

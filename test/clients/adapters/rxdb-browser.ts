/**
 * A browser with RxDB for tests: its network can fail, and it can crash at any moment. Its storage survives that, and
 * the next session continues from it.
 */
import {
  addRxPlugin,
  createRxDatabase,
  type RxCollection,
  type RxDatabase,
  type RxError,
  type RxStorage,
  type RxTypeError,
} from 'rxdb';
import { RxDBMigrationSchemaPlugin } from 'rxdb/plugins/migration-schema';
import type { RxReplicationState } from 'rxdb/plugins/replication';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { WebSocket } from 'ws';
import { Connection, replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import type { Random } from '../../simulation/random.ts';
import { announceOnline } from './network.ts';

addRxPlugin(RxDBMigrationSchemaPlugin);

export interface Note {
  readonly _id: string;
  readonly text?: string;
  readonly visits?: number;
  readonly project?: string;
  readonly tags?: Readonly<Record<string, unknown>>;
}

const schema = {
  version: 0,
  primaryKey: '_id',
  type: 'object',
  properties: {
    _id: { type: 'string', maxLength: 100 },
    project: { type: 'string' },
    text: { type: 'string' },
    visits: { type: 'number', $comment: 'counter' },
    tags: { type: 'object' },
  },
  required: ['_id'],
} as const;

/** `lossy`: requests and answers get lost, and requests arrive twice. */
export type Network = 'online' | 'offline' | 'lossy';

interface Session {
  readonly database: RxDatabase;
  readonly notes: RxCollection<Note>;
  readonly replication: RxReplicationState<unknown, unknown>;
  readonly connection: Connection;
  isAlive: boolean;
}

interface BrowserOptions {
  readonly accessToken?: () => Promise<string> | string | undefined;
  readonly where?: object | undefined;
}

const browsers = new Map<string, TestBrowser>();
let sessions = 0;

export class TestBrowser {
  readonly #host: string;
  readonly #collection: string;
  readonly #random: Random;
  readonly #options: BrowserOptions;
  /** The size of all answers but the stream. */
  receivedBytes = 0;
  /** Each is the strategy of one more version of the schema, from the next session on. */
  readonly migrations: ((note: Note) => Note)[] = [];
  /** The adapter's option, from the next session on. */
  renamed: Readonly<Record<string, string>> | undefined;
  /** What the replications of all sessions have reported. */
  readonly errors: (RxError | RxTypeError)[] = [];
  #network: Network = 'online';
  #cut = new AbortController();
  #server = '';
  #session: Session | undefined;

  constructor(name: string, collection: string, random: Random, options: BrowserOptions = {}) {
    this.#options = options;
    this.#host = `${name}.test`;
    this.#collection = collection;
    this.#random = random;
    browsers.set(this.#host, this);
  }

  get notes(): RxCollection<Note> {
    return this.session.notes;
  }

  get session(): Session {
    if (this.#session === undefined) throw new Error('the browser is closed');
    return this.#session;
  }

  async shown(): Promise<readonly Note[]> {
    const documents = await this.notes.find({ sort: [{ _id: 'asc' }] }).exec();
    return documents.map((document) => document.toJSON());
  }

  set network(network: Network) {
    this.#network = network;
    announceOnline();
    if (network !== 'offline') return;
    this.#cut.abort();
    this.#cut = new AbortController();
  }

  /** @param server the address of the replica to which the network leads from now on */
  async open(server: string): Promise<void> {
    this.#server = server;
    sessions += 1;
    const session: { isAlive: boolean } = { isAlive: true };
    const storage = mortal(getRxStorageMemory(), this.#host, session);
    const database = await createRxDatabase({ name: `session-${sessions}`, storage, multiInstance: false });
    const collections = await database.addCollections<{ notes: RxCollection<Note> }>({
      notes: {
        schema: { ...schema, version: this.migrations.length },
        migrationStrategies: Object.fromEntries(this.migrations.map((strategy, index) => [index + 1, strategy])),
      },
    });
    const { notes } = collections;
    const { where, ...options } = this.#options;
    const url = `http://${this.#host}/graphql`;
    const connection = new Connection({ ...options, url, webSocketImpl: this.#webSocket() });
    const replication = replicateTideline({
      collection: notes,
      name: this.#collection,
      connection,
      where,
      renamed: this.renamed,
      retryTime: 20,
    });
    replication.error$.subscribe((error) => this.errors.push(error));
    this.#session = Object.assign(session, { database, notes, replication, connection });
  }

  /** Ends the session between any two steps of its work. */
  crash(): void {
    if (this.#session === undefined) return;
    this.#session.isAlive = false;
    // Never settles, as the storage does nothing any more. It ends the timers and requests, as a browser would.
    void this.#session.notes.close();
    void this.#session.connection.dispose();
    this.#session = undefined;
  }

  async close(): Promise<void> {
    await this.#session?.database.close();
    await this.#session?.connection.dispose();
    this.#session = undefined;
    browsers.delete(this.#host);
  }

  #webSocket(): unknown {
    // Nothing listens on port 1.
    const address = () =>
      this.#network === 'offline' ? 'ws://127.0.0.1:1' : `${this.#server.replace('http', 'ws')}/graphql`;
    const cut = () => this.#cut.signal;
    return class extends WebSocket {
      constructor(_address: string, protocols: string) {
        super(address(), protocols);
        cut().addEventListener('abort', () => this.terminate());
      }
    };
  }

  /** Carries out a request as the network allows. */
  async send(path: string, init: RequestInit = {}): Promise<Response> {
    if (this.#network === 'offline') throw new TypeError('the network is away');
    const signals = [this.#cut.signal, ...(init.signal ? [init.signal] : [])];
    const send = async () => {
      const response = await realFetch(`${this.#server}${path}`, { ...init, signal: AbortSignal.any(signals) });
      if (init.method !== 'POST') return response;
      const body = await response.arrayBuffer();
      this.receivedBytes += body.byteLength;
      return new Response(body, response);
    };
    if (this.#network === 'online' || init.method !== 'POST') return await send();
    const fate = this.#random.below(4);
    if (fate === 0) throw new TypeError('the request is lost');
    const response = await send();
    if (fate === 1) throw new TypeError('the answer is lost');
    return fate === 2 ? await send() : response;
  }
}

const realFetch = globalThis.fetch;

/** Gives Node a `fetch` by which the requests of each browser take its own network. */
export function connectBrowsers(): void {
  globalThis.fetch = (input, init) => {
    const url = new URL(input instanceof Request ? input.url : input);
    const browser = browsers.get(url.host);
    return browser?.send(`${url.pathname}${url.search}`, init) ?? realFetch(input, init);
  };
}

/** A storage that keeps its data under one name, and does nothing any more once its session is over. */
export function mortal<Internals, Options>(
  storage: RxStorage<Internals, Options>,
  name: string,
  session: { readonly isAlive: boolean },
): RxStorage<Internals, Options> {
  return {
    ...storage,
    async createStorageInstance(parameters) {
      const instance = await storage.createStorageInstance({ ...parameters, databaseName: name });
      return new Proxy(instance, {
        get(target, member) {
          const value: unknown = Reflect.get(target, member);
          if (typeof value !== 'function') return value;
          return (...given: unknown[]) => {
            const result: unknown = session.isAlive ? value.apply(target, given) : new Promise(() => undefined);
            if (!(result instanceof Promise)) return result;
            return result.then((settled) => (session.isAlive ? settled : new Promise(() => undefined)));
          };
        },
      });
    },
  };
}

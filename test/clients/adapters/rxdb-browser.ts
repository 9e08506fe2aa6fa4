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
import { Connection, replicateTideline } from '../../../clients/rxdb/rxdb.ts';
import type { Random } from '../../simulation/random.ts';
import { World } from '../../world/world.ts';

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
    stock: { type: 'object', additionalProperties: { type: 'number', $comment: 'counter' } },
    bins: {
      type: 'object',
      additionalProperties: { type: 'object', properties: { items: { type: 'number', $comment: 'counter' } } },
    },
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

let sessions = 0;

export class TestBrowser {
  readonly #name: string;
  readonly #collection: string;
  readonly #line = World.present.network.openLine('browser');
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
  #session: Session | undefined;

  constructor(name: string, collection: string, random: Random, options: BrowserOptions = {}) {
    this.#options = options;
    this.#name = name;
    this.#collection = collection;
    this.#random = random;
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
    if (network === 'offline') this.#line.cut();
    else this.#line.heal();
    World.present.browser.announce('online');
  }

  /** @param server the address of the replica to which the network leads from now on */
  async open(server: string): Promise<void> {
    this.#line.leadTo({ url: server });
    sessions += 1;
    const session: { isAlive: boolean } = { isAlive: true };
    const storage = mortal(getRxStorageMemory(), this.#name, session);
    const database = await createRxDatabase({ name: `session-${sessions}`, storage, multiInstance: false });
    const collections = await database.addCollections<{ notes: RxCollection<Note> }>({
      notes: {
        schema: { ...schema, version: this.migrations.length },
        migrationStrategies: Object.fromEntries(this.migrations.map((strategy, index) => [index + 1, strategy])),
      },
    });
    const { notes } = collections;
    const { where, ...options } = this.#options;
    const url = `${this.#line.url}/graphql`;
    const connection = new Connection({ ...options, url, fetch: (address, init) => this.send(address, init) });
    const replication = replicateTideline({
      collection: notes,
      name: this.#collection,
      connection,
      where,
      renamed: this.renamed,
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
  }

  /** Carries out a request as the network allows. */
  async send(url: string, init: RequestInit = {}): Promise<Response> {
    const send = async () => {
      const response = await fetch(url, init);
      if (init.method !== 'POST') return response;
      const body = await response.arrayBuffer();
      this.receivedBytes += body.byteLength;
      return new Response(body, response);
    };
    if (this.#network !== 'lossy' || init.method !== 'POST') return await send();
    const fate = this.#random.below(4);
    if (fate === 0) throw new TypeError('the request is lost');
    const response = await send();
    if (fate === 1) throw new TypeError('the answer is lost');
    return fate === 2 ? await send() : response;
  }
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

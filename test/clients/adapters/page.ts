/** A page of an app with a collection of TanStack DB. Tests take its network away, and load it again. */
import 'fake-indexeddb/auto';
import { type Collection, createCollection } from '@tanstack/db';
import { WebSocket } from 'ws';
import { indexedDbStorage } from '../../../clients/storage/indexed-db-storage.ts';
import {
  Connection,
  type TidelineCollection,
  tidelineCollectionOptions,
} from '../../../clients/tanstack-db/tanstack-db.ts';
import { startProxy } from '../../servers/proxy.ts';
import { eventually } from '../../servers/wait.ts';
import type { Account, Member } from './members.ts';
import { announceOnline } from './network.ts';

export interface Row {
  readonly _id: string;
  readonly text?: string;
  readonly n?: number;
  readonly hits?: number;
  readonly project?: string;
  readonly tags?: Readonly<Record<string, unknown>>;
}

/** What pages received, by HTTP and WebSockets. */
export const received = { characters: 0 };
class CountedWebSocket extends WebSocket {
  constructor(...options: ConstructorParameters<typeof WebSocket>) {
    super(...options);
    this.on('message', (message) => {
      received.characters += String(message).length;
    });
  }
}
/**
 * The ports of networks that are away. A proxy alone would pass on a request that reaches it late, with the
 * token of its time.
 */
const cutPorts = new Set<number>();
const { fetch } = globalThis;
globalThis.fetch = async (...request) => {
  const [target] = request;
  if (target instanceof URL && cutPorts.has(Number(target.port))) throw new TypeError('the network is away');
  const response = await fetch(...request);
  const text = await response.text();
  received.characters += text.length;
  return new Response(text, response);
};

type Proxies = readonly Awaited<ReturnType<typeof startProxy>>[];

/** A device and its network, which reaches one replica, or none. */
export class Device implements AsyncDisposable {
  readonly #proxies: Proxies;
  #replica = 0;

  private constructor(proxies: Proxies) {
    this.#proxies = proxies;
  }

  static async open(ports: readonly number[]): Promise<Device> {
    return new Device(await Promise.all(ports.map((port) => startProxy({ port }))));
  }

  get url(): string {
    return `http://127.0.0.1:${this.#proxies[this.#replica]?.port}/graphql`;
  }

  goOffline(): void {
    for (const proxy of this.#proxies) {
      proxy.cut();
      cutPorts.add(proxy.port);
    }
  }

  goOnline(replica: number): void {
    this.goOffline();
    this.#replica = replica;
    this.#proxies[replica]?.heal();
    cutPorts.delete(Number(new URL(this.url).port));
    announceOnline();
  }

  /** From now on, requests arrive, but their answers do not. */
  loseAnswers(): void {
    this.#proxies[this.#replica]?.freeze('answers');
    cutPorts.delete(Number(new URL(this.url).port));
  }

  async [Symbol.asyncDispose]() {
    for (const proxy of this.#proxies) {
      cutPorts.delete(proxy.port);
      await proxy[Symbol.asyncDispose]();
    }
  }
}

export class Page {
  readonly collection: Collection<Row, string>;
  readonly connection: Connection;
  readonly #options: Omit<TidelineCollection, 'connection'>;
  #isOpen = true;

  constructor(device: Device, options: Omit<TidelineCollection, 'connection'>, account?: Account) {
    this.#options = options;
    this.connection = new Connection({
      url: () => device.url,
      // A page that was closed never gets on.
      accessToken: () => (this.#isOpen ? account?.token : new Promise(() => {})),
      webSocketImpl: CountedWebSocket,
    });
    this.collection = createCollection(tidelineCollectionOptions<Row>({ ...options, connection: this.connection }));
    this.collection.subscribeChanges(() => undefined);
  }

  get rows(): readonly Row[] {
    return [...this.collection.entries()].map(([, { _id, text, n, hits }]) => ({ _id, text, n, hits })).sort(byId);
  }

  /** How many writes are stored that the server has not answered: those of a member, or all. */
  async unsent(member?: Member): Promise<number> {
    const stored = await indexedDbStorage(`__outbox ${this.#options.offline}`).read('outbox write ');
    const writes = Array.from(stored.values(), Object).filter(({ state }) => state !== 'refused');
    return writes.filter(({ user }) => member === undefined || user === `subject ${member.name}`).length;
  }

  /** Resolves once all rows are stored. */
  async kept(): Promise<void> {
    await eventually('the rows are stored', async () => (await this.#stored('rows')).length === this.collection.size);
  }

  async #stored(store: string): Promise<readonly { readonly user?: unknown }[]> {
    const name = `tideline ${this.#options.collection} ${this.#options.offline}`;
    const database = await resultOf(indexedDB.open(name));
    const records = await resultOf(database.transaction(store).objectStore(store).getAll());
    database.close();
    return records;
  }

  /** Ends the page as if its tab was closed. */
  async close(): Promise<void> {
    this.#isOpen = false;
    void this.connection.dispose();
    await this.collection.cleanup();
  }
}

export const resultOf = <Result>(request: IDBRequest<Result>): Promise<Result> =>
  new Promise((resolve, reject) => {
    request.onsuccess = () => resolve(request.result);
    request.onerror = () => reject(request.error);
  });

export const byId = (one: Row, other: Row): number => (one._id < other._id ? -1 : 1);

/** A page of an app with a collection of TanStack DB. Tests take its network away, and load it again. */
import { type Collection, createCollection } from '@tanstack/db';
import { WebSocket } from 'ws';
import { indexedDbStorage } from '../../../clients/storage/indexed-db-storage.ts';
import {
  Connection,
  type TidelineCollection,
  tidelineCollectionOptions,
} from '../../../clients/tanstack-db/tanstack-db.ts';
import type { Device } from './device.ts';
import type { Account, Member } from './members.ts';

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

export async function countedFetch(url: string, init: RequestInit): Promise<Response> {
  const response = await fetch(url, init);
  const text = await response.text();
  received.characters += text.length;
  return new Response(text, response);
}

export class Page {
  readonly collection: Collection<Row, string>;
  readonly connection: Connection;
  readonly #options: Omit<TidelineCollection, 'connection'>;
  #isOpen = true;

  constructor(device: Pick<Device, 'url'>, options: Omit<TidelineCollection, 'connection'>, account?: Account) {
    this.#options = options;
    this.connection = new Connection({
      url: () => device.url,
      // A page that was closed never gets on.
      accessToken: () => (this.#isOpen ? account?.token : new Promise(() => {})),
      webSocketImpl: CountedWebSocket,
      fetch: countedFetch,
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

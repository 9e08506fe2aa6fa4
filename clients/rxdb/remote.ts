/** The server's replication endpoint of one collection. */
import type { Answer, Connection, RequestOptions } from '../connection/connection.ts';
import type { Waiting } from '../connection/endpoint.ts';
import type { Lane } from '../connection/lane.ts';
import { pause } from '../connection/pause.ts';
import { BlockedError, isFaultOfRows } from '../connection/request-error.ts';
import type { User } from '../connection/users.ts';
import type { Fields } from './merge.ts';

export interface RemoteOptions {
  readonly connection: Connection;
  /** The name of the collection on the server. */
  readonly name: string;
  /** Only documents that match are replicated: a `Filter` of the GraphQL schema. */
  readonly where?: object | undefined;
}

export interface Surroundings {
  /** Ends all requests. */
  readonly closed: AbortSignal;
  /** Whose requests they are; undefined while nobody has signed in. */
  user(): User | undefined;
  /** Is told why a request has to wait. */
  readonly waiting: Waiting;
  readonly lane: Lane;
}

export type DocumentState = Fields & { readonly _id: string; readonly _deleted: boolean };

export interface PushedRow {
  readonly assumedMasterState: DocumentState | null;
  readonly newDocumentState: DocumentState;
}

export interface PulledPage {
  readonly documents: readonly DocumentState[];
  readonly checkpoint: { readonly token: string };
  readonly initial: boolean;
  readonly hasMore: boolean;
}

const changes = `subscription ($collection: String!, $where: Filter) {
  documents(collection: $collection, where: $where) { token }
}`;

/** Its requests wait for an answer. They throw a RequestError if refused, and a BlockedError if the token is wrong. */
export class Remote {
  readonly #options: RemoteOptions;
  readonly #around: Surroundings;

  constructor(options: RemoteOptions, around: Surroundings) {
    this.#options = options;
    this.#around = around;
  }

  /** Whether requests go without a token, though the app has users. */
  get isSignedOut(): boolean {
    return this.#options.connection.hasUsers && this.#around.user() === undefined;
  }

  /** @param seen a causality token: the answer shows at least what it names */
  async pull(checkpoint: object | null, limit: number, seen: string | undefined): Promise<PulledPage> {
    const { name, where } = this.#options;
    const { data } = await this.#post<PulledPage>(
      `api/v1/replication/${encodeURIComponent(name)}/pull`,
      { checkpoint, limit, where },
      { token: seen, member: 'checkpoint' },
    );
    return data;
  }

  /** Counts once for each key. @returns the causality token of the write @throws also a fault of its rows */
  push(rows: readonly PushedRow[], counters: readonly string[], idempotencyKey: string): Promise<string | undefined> {
    const id = rows[0]?.newDocumentState._id ?? '';
    return this.#around.lane.push(id, { rows, counters }, { ...this.#requestOptions, idempotencyKey });
  }

  /** The fields of each document; null if this copy may not have it. */
  async find(ids: readonly string[]): Promise<ReadonlyMap<string, Fields | null>> {
    const { name: collection, where } = this.#options;
    const isIt = { path: '_id', in: ids };
    const request = { collection, where: where === undefined ? isIt : { and: [isIt, where] } };
    const { data } = await this.#post<{ readonly documents: readonly (Fields & { readonly _id: string })[] }>(
      'api/v1/store/find',
      request,
      {
        member: 'documents',
      },
    );
    const found = new Map(data.documents.map(({ _id, ...fields }) => [_id, fields]));
    return new Map(ids.map((id) => [id, found.get(id) ?? null]));
  }

  /**
   * @param changed called whenever there may be something to pull
   * @param failed is told why the server sends no changes
   */
  async follow(changed: () => void, failed: (error: unknown) => void): Promise<void> {
    const { connection, name: collection, where } = this.#options;
    const { closed, waiting } = this.#around;
    for (let attempt = 0; !closed.aborted; attempt += 1) {
      // Its events have no documents, so it does not matter who is signed in.
      await connection.follow(changes, () => ({ collection, where }), changed, closed, { waiting }).catch(failed);
      await pause(attempt, closed);
      changed();
    }
  }

  #post<Data>(path: string, body: object, options: RequestOptions): Promise<Answer<Data>> {
    return this.#options.connection.post<Data>(path, body, { ...options, ...this.#requestOptions });
  }

  get #requestOptions(): RequestOptions {
    const { closed: signal, user } = this.#around;
    const waiting: Waiting = (error, attempt) => {
      // The step ends, so that another user can take the collection over.
      if (isFaultOfRows(error) || (error instanceof BlockedError && error.code === 'UNAUTHENTICATED')) throw error;
      this.#around.waiting(error, attempt);
    };
    return { waiting, user: user(), signal };
  }
}

/** The users of the team app in bench/compare/collections.ts: each watches the tasks of a project, and some add tasks. */
import { setTimeout as sleep } from 'node:timers/promises';
import { type Client, createClient } from 'graphql-ws';
import { WebSocket } from 'ws';
import { bearer, tokenOf } from '../../../test/server/identity/tokens.ts';
import { clientOf } from '../../../test/servers/tideline.ts';

/** The most tasks of a project that a member sees. */
export const mostTasks = 1_000;

const watch = `subscription ($after: CausalToken) {
  tasks(first: ${mostTasks}, after: $after) { initial token inserted { node { _id } } }
}`;

interface Watched {
  readonly tasks: {
    readonly initial: boolean;
    readonly token: string;
    readonly inserted: readonly { readonly node: { readonly _id: string } }[];
  };
}

/** What all members have met. */
export class Tally {
  requests = 0;
  readonly failures: string[] = [];
  /** Tasks that an event inserted again, and errors of subscriptions. */
  faultyEvents = 0;
  resumed = 0;
  reloaded = 0;
  /** When sockets closed, in milliseconds. */
  readonly closes: number[] = [];
}

export class Member implements AsyncDisposable {
  readonly project: string;
  /** Built from events alone. No task ever changes, so no later event makes up for a lost one. */
  readonly tasks = new Set<string>();
  /** Whether it has had an event since it last lost its socket. */
  isSubscribed = false;
  readonly #url: string;
  readonly #headers: Readonly<Record<string, string>>;
  readonly #tally: Tally;
  #client: Client | undefined;
  #token: string | undefined;

  static async signIn(url: string, name: string, project: string, tally: Tally): Promise<Member> {
    return new Member(url, bearer(await tokenOf({ sub: name })), project, tally);
  }

  private constructor(url: string, headers: Readonly<Record<string, string>>, project: string, tally: Tally) {
    this.#url = url;
    this.#headers = headers;
    this.project = project;
    this.#tally = tally;
  }

  /** With the options of docs/clients/plain.md. */
  subscribe(): void {
    this.#client = createClient({
      url: clientOf(this.#url).socketUrl,
      webSocketImpl: WebSocket,
      connectionParams: this.#headers,
      retryAttempts: Number.POSITIVE_INFINITY,
      shouldRetry: () => true,
      retryWait: () => sleep(1_000 + 2_000 * Math.random()),
      on: {
        closed: () => {
          if (this.isSubscribed) this.#tally.closes.push(performance.now());
          this.isSubscribed = false;
        },
      },
    });
    const variables = Object.defineProperty({}, 'after', { get: () => this.#token, enumerable: true });
    const fail = (error: unknown) => {
      this.#tally.faultyEvents += 1;
      console.error('a subscription failed:', error);
    };
    this.#client.subscribe<Watched>(
      { query: watch, variables },
      { next: ({ data, errors }) => (data ? this.#take(data) : fail(errors)), error: fail, complete() {} },
    );
  }

  /** Sends one request, and never repeats it. @returns whether it succeeded */
  async write(collection: string, document: object): Promise<boolean> {
    const query = `mutation ($document: JSON!) { upsert(collection: "${collection}", document: $document) { __typename } }`;
    this.#tally.requests += 1;
    const failure = await clientOf(this.#url)
      .ask(query, { document }, this.#headers)
      .then(
        ({ errors }) => errors[0]?.message,
        (error: Error) => `${error.message} ${error.cause ?? ''}`,
      );
    if (failure !== undefined) this.#tally.failures.push(failure);
    return failure === undefined;
  }

  /** The tasks that a query shows. */
  async stored(): Promise<readonly string[]> {
    const query = `{ tasks(first: ${mostTasks}) { nodes { _id } } }`;
    const headers = { ...this.#headers, 'content-type': 'application/json' };
    const response = await fetch(`${this.#url}/graphql`, { method: 'POST', headers, body: JSON.stringify({ query }) });
    const { data }: { data: { tasks: { nodes: { _id: string }[] } } } = JSON.parse(await response.text());
    return data.tasks.nodes.map(({ _id }) => _id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.isSubscribed = false;
    await Promise.allSettled([this.#client?.dispose()]);
  }

  #take({ tasks: { initial, token, inserted } }: Watched): void {
    const tally = this.#tally;
    if (initial) this.tasks.clear();
    if (this.#token !== undefined && initial) tally.reloaded += 1;
    else if (this.#token !== undefined && !this.isSubscribed) tally.resumed += 1;
    for (const { node } of inserted) {
      if (this.tasks.has(node._id)) tally.faultyEvents += 1;
      this.tasks.add(node._id);
    }
    this.#token = token;
    this.isSubscribed = true;
  }
}

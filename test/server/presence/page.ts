/** A page that joins and reads rooms over a socket of its own, and the site on which it does so. */
import type { FormattedExecutionResult, GraphQLFormattedError } from 'graphql';
import { type Client, createClient, type SubscribePayload } from 'graphql-ws';
import { expect } from 'vitest';
import { WebSocket } from 'ws';
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { admin } from '../sinks/site.ts';

/** Issues that the members of their workspace read. */
export const definitions = `
  import { anyone, claim, collection, defineCollections, id, reference, signedIn, string } from 'tideline';
  const member = { memberships: { some: { user: { eq: claim('sub') } } } };
  export default defineCollections({
    workspaces: collection('Workspace', { name: string() }, { access: { read: signedIn(member) } }),
    memberships: collection('Membership', { workspace: reference('workspaces', { reverse: 'memberships' }), user: id() }),
    issues: collection('Issue', { workspace: reference('workspaces'), title: string() },
      { access: { read: signedIn({ workspace: { is: member } }), update: signedIn({ workspace: { is: member } }) } }),
    invitations: collection('Invitation', { email: string() }, { api: false, access: { read: anyone } }),
  });`;

export async function write(server: EmbeddedServer, fields: string, who = admin) {
  const answer = await server.ask(`mutation { ${fields} }`, {}, who);
  expect(answer.errors).toEqual([]);
  return answer;
}

/** Writes an issue in a workspace of its own. Each membership has the id `issue user`. @returns the token */
export async function addIssue(server: EmbeddedServer, id: string, ...users: readonly string[]) {
  const upsert = (collection: string, document: string, index: number) =>
    `w${index}: upsert(collection: "${collection}", document: { ${document} }) { document { _id } }`;
  const writes = [
    upsert('workspaces', `_id: "${id}"`, 0),
    upsert('issues', `_id: "${id}", workspace: "${id}"`, 1),
    ...users.map((user, index) =>
      upsert('memberships', `_id: "${id} ${user}", workspace: "${id}", user: "${user}"`, 2 + index),
    ),
  ];
  return (await write(server, writes.join('\n'))).token;
}

export const setPresence = `mutation ($collection: String!, $id: ID!, $value: JSON) {
  setPresence(collection: $collection, id: $id, value: $value) }`;
export const presence = (selection: string) =>
  `subscription ($collection: String!, $id: ID!) { presence(collection: $collection, id: $id) { ${selection} } }`;
export const wholeRoom = 'members { key subject value }';
export const onlyChanges = 'initial changed { key subject value } left';

export interface Member {
  readonly key: string;
  readonly subject: string | null;
  readonly value: unknown;
}

export interface RoomEvent {
  readonly members?: readonly Member[];
  readonly initial?: boolean;
  readonly changed?: readonly Member[];
  readonly left?: readonly string[];
}

export interface Reading {
  readonly events: readonly RoomEvent[];
  /** What ended or refused the subscription. */
  readonly errors: readonly GraphQLFormattedError[];
  /** `subject: value` of each member in the last event, sorted; undefined before the first. */
  shown(): readonly string[] | undefined;
  stop(): void;
}

export class Page implements AsyncDisposable {
  readonly #client: Client;
  readonly #collection: string;
  /** The code with which its socket was closed. */
  closedWith: number | undefined;
  socket: WebSocket | undefined;

  constructor({ socketUrl }: { readonly socketUrl: string }, who: Record<string, string> = {}, collection = 'issues') {
    this.#collection = collection;
    this.#client = createClient({
      url: socketUrl,
      webSocketImpl: WebSocket,
      connectionParams: who,
      retryAttempts: 0,
      lazy: false,
      onNonLazyError: () => {},
      on: {
        opened: (socket) => {
          if (socket instanceof WebSocket) this.socket = socket;
        },
        closed: (event) => {
          this.closedWith = Object(event).code;
        },
      },
    });
  }

  ask(payload: SubscribePayload): Promise<FormattedExecutionResult> {
    return new Promise((next, failed) => {
      const error = (errors: unknown) => (Array.isArray(errors) ? next({ errors }) : failed(errors));
      this.#client.subscribe<Record<string, unknown>, Record<string, unknown>>(payload, { next, error, complete() {} });
    });
  }

  /** @returns the first error; undefined if there is none */
  async refusal(id: string, value: unknown): Promise<GraphQLFormattedError | undefined> {
    return (await this.#set(id, value, undefined)).errors?.[0];
  }

  /** @param token is waited for @returns the key */
  async set(id: string, value: unknown, token?: string): Promise<string> {
    const { data, errors } = await this.#set(id, value, token);
    if (errors !== undefined) throw new Error(JSON.stringify(errors));
    return String(data?.setPresence);
  }

  /** @param token is waited for */
  read(id: string, selection = wholeRoom, token?: string): Reading {
    const variables = { collection: this.#collection, id };
    return this.subscribe({ query: presence(selection), variables, extensions: { causality: { token } } });
  }

  subscribe(payload: SubscribePayload): Reading {
    const events: RoomEvent[] = [];
    const errors: GraphQLFormattedError[] = [];
    const stop = this.#client.subscribe<{ presence: RoomEvent }>(payload, {
      next: (result) => (result.data ? events.push(result.data.presence) : errors.push(...(result.errors ?? []))),
      error: (error) => Array.isArray(error) && errors.push(...error),
      complete() {},
    });
    const line = ({ subject, value }: Member) => `${subject}: ${JSON.stringify(value)}`;
    return { events, errors, shown: () => events.at(-1)?.members?.map(line).sort(), stop };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.resolve(this.#client.dispose()).catch(() => undefined);
  }

  #set(id: string, value: unknown, token: string | undefined) {
    const variables = { collection: this.#collection, id, value };
    return this.ask({ query: setPresence, variables, extensions: { causality: { token } } });
  }
}

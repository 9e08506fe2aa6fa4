/** Real servers with site-collections.ts, their members, and devices whose networks fail. */
import { join } from 'node:path';
import { WebSocket } from 'ws';
import type { Client, ClientOptions } from '../../../clients/client/api/types.ts';
import { createClient, memoryStorage } from '../../../clients/client/client.ts';
import { tokenOf } from '../../server/identity/tokens.ts';
import { type Proxy as Link, startProxy } from '../../servers/proxy.ts';
import type { EmbeddedServer, TestServer } from '../../servers/tideline.ts';
import { root } from '../../tidy/source-files.ts';
import { Line } from '../../world/network/line.ts';
import { WorldServer } from '../../world/server.ts';
import { World } from '../../world/world.ts';
import { asAdmin, closedSite, type Member, upsert } from '../adapters/members.ts';
import { allVotes, appOptions, votesIn } from './site-app.ts';

/** For `openServer` and `openHub`. */
export const boardsSite = { ...closedSite, COLLECTIONS: join(root, 'test/clients/device/site-collections.ts') };

export async function linkTo(server: { readonly url: string }): Promise<Link> {
  if (server instanceof WorldServer) return World.present.openLine(server);
  return await startProxy({ port: Number(new URL(server.url).port) });
}

export interface Replicas {
  readonly replicas: readonly EmbeddedServer[];
}

/** Resolves once each replica has what the others show. */
export async function replicated({ replicas }: Replicas): Promise<void> {
  for (const from of replicas)
    for (const to of replicas) await to.tideline.replica.waitFor(from.tideline.replica.token, 60_000);
}

let names = 0;

export async function newMember(firstName: string): Promise<Member> {
  const name = `${firstName}${++names}`;
  return { name, token: await tokenOf({ sub: name }), expired: await tokenOf({ sub: name, exp: 1 }) };
}

export const admit = (server: TestServer, board: string, { name }: Member) =>
  upsert(server, 'memberships', { _id: `${board} ${name}`, board, user: name });

export const expel = (server: TestServer, board: string, { name }: Member) =>
  asAdmin(server, 'mutation ($id: ID!) { removeMembership(id: $id) { ids } }', { id: `${board} ${name}` });

/** @returns the ids of a new board and of its one card */
export async function addBoard(server: TestServer, ...members: readonly Member[]) {
  const board = `board${++names}`;
  const card = `${board}-card`;
  await upsert(server, 'boards', { _id: board });
  await upsert(server, 'cards', { _id: card, board, title: `title of ${card}`, column: 'open' });
  for (const member of members) await admit(server, board, member);
  return { board, card };
}

export const votesAt = async (server: TestServer, card: string): Promise<unknown> =>
  Object(await asAdmin(server, 'query ($card: ID!) { card(id: $card) { votes } }', { card })).card?.votes;

export const votesOn = async (client: Client) => votesIn((await client.execute(allVotes)).data);

/** The way to one of several servers. */
class Route {
  readonly links: readonly Link[];
  #at = 0;

  constructor(links: readonly Link[]) {
    this.links = links;
  }

  get host(): string {
    return `127.0.0.1:${this.links[this.#at]?.port}`;
  }

  cut(): void {
    for (const link of this.links) link.cut();
  }

  leadTo(server: number): void {
    this.cut();
    this.#at = server;
    this.links[server]?.heal();
  }

  /** From now on, requests arrive, but their answers do not. */
  loseAnswers(): void {
    this.links[this.#at]?.freeze('answers');
  }
}

/** A storage, a signed-in user and a network. As behind a load balancer, requests and sockets take their own routes. */
export class Device implements AsyncDisposable {
  readonly http: Route;
  readonly webSocket: Route;
  /** All that its tabs have opened. */
  readonly sockets: WebSocket[] = [];
  storage = memoryStorage();
  token: string | undefined;
  readonly #tabs: Client[] = [];

  private constructor(http: Route, webSocket: Route, token: string) {
    this.http = http;
    this.webSocket = webSocket;
    this.token = token;
  }

  /** The device is online at the first server. */
  static async open({ token }: Member, ...servers: readonly TestServer[]): Promise<Device> {
    const route = async () => new Route(await Promise.all(servers.map(linkTo)));
    return new Device(await route(), await route(), token);
  }

  get options(): ClientOptions {
    const { webSocket, sockets, storage } = this;
    class Routed extends WebSocket {
      constructor(_: string, protocol: string) {
        super(`ws://${webSocket.host}/graphql`, protocol);
        sockets.push(this);
      }
    }
    const url = () => `http://${this.http.host}/graphql`;
    const routed = (address: string, init: RequestInit) =>
      fetch(String(init.body).startsWith('{"tunnel"') ? `http://${webSocket.host}/graphql` : address, init);
    return { ...appOptions, url, fetch: routed, accessToken: () => this.token, webSocketImpl: Routed, storage };
  }

  /** A client that closes with the device. */
  tab(options: Partial<ClientOptions> = {}): Client {
    const client = createClient({ ...this.options, ...options });
    this.#tabs.push(client);
    return client;
  }

  async syncedTab(options: Partial<ClientOptions> = {}): Promise<Client> {
    const client = this.tab(options);
    await client.synced();
    return client;
  }

  goOffline(): void {
    this.http.cut();
    this.webSocket.cut();
  }

  /** Ends the present connections, too. */
  goOnline(server = 0, serverOfSockets = server): void {
    this.http.leadTo(server);
    this.webSocket.leadTo(serverOfSockets);
    if (this.http.links[0] instanceof Line) World.present.browser.announce('online');
  }

  async [Symbol.asyncDispose]() {
    for (const tab of this.#tabs) await tab.close();
    for (const link of [...this.http.links, ...this.webSocket.links]) await link[Symbol.asyncDispose]();
  }
}

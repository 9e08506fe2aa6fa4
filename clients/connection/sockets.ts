/** The sockets of a connection, one at a time. They share a dialer, which remembers what has worked on this network. */
import type { CookieFollower } from './cookies.ts';
import type { Endpoint } from './endpoint.ts';
import { jsonFieldsOf } from './json.ts';
import type { PassPort } from './pass-port.ts';
import { endPauses } from './pause.ts';
import type { Reachability } from './reachability.ts';
import { Socket } from './socket.ts';
import { claimsOf } from './token-claims.ts';
import type { Users } from './users.ts';
import { Dialer, type DialerOptions } from './wires/dialer.ts';

export interface SocketsOptions extends DialerOptions {
  readonly endpoint: Endpoint;
  readonly users: Users;
  readonly cookies?: CookieFollower | undefined;
  readonly passPort?: PassPort | undefined;
  readonly reachability: Reachability;
}

interface Greeting {
  readonly url: string;
  /** The app's. */
  readonly token: string | undefined;
  /** That token, or an offline pass in its place. */
  readonly sent: string | undefined;
}

export class Sockets {
  present: Socket | undefined;
  readonly #options: SocketsOptions;
  readonly #opened: () => void;
  readonly #dialer: Dialer;
  /** Of the token that the socket has sent last. */
  #claims: string | undefined;
  #greeting: Greeting | undefined;
  /** The address that the socket has dialed last. */
  #href: string | undefined;

  /** @param opened is called when the server has acknowledged a wire */
  constructor(options: SocketsOptions, opened: () => void) {
    this.#options = options;
    this.#opened = opened;
    this.#dialer = new Dialer(options);
    // An outage that has lost a response has probably cut the socket too.
    options.endpoint.watchdog.stalls.subscribe(() => this.present?.check());
  }

  /** Makes a socket for the present user, unless there is one. */
  current(): Socket {
    const { endpoint, users, cookies, passPort, reachability } = this.#options;
    const { latest } = users;
    this.present ??= new Socket({
      address: () => {
        const { address } = endpoint;
        this.#href = address.href;
        return address;
      },
      lost: (address) => endpoint.leave(address),
      opened: ({ href }, passes) => {
        if (passes !== undefined) void passPort?.load().then((loaded) => loaded?.requests.heard(href, passes));
        this.#opened();
      },
      refused: ({ href }) => {
        const { token, sent } = this.#greeting ?? {};
        return passPort?.passes?.requests.refused(href, token, sent) ?? false;
      },
      accessToken: ({ href }) => {
        const { accessToken } = (users.latest?.user === latest?.user ? users.latest : latest) ?? {};
        this.#claims = claimsOf(accessToken);
        this.#greeting = { url: href, token: accessToken, sent: this.#credentialFor(href, accessToken) };
        return this.#greeting.sent;
      },
      cookies,
      reachability,
      dialer: this.#dialer,
    });
    return this.present;
  }

  /** @see Subscriptions.send */
  send<Data>(query: string, variables: object, signal: AbortSignal): Promise<Data | undefined> | undefined {
    return this.present?.send<Data>({ query, variables: jsonFieldsOf(variables, ['variables']) }, signal);
  }

  /** The server keeps the claims with which a socket was opened, so other claims need a new socket. */
  useClaims(claims: string | undefined): void {
    if (this.#claims !== undefined && this.#claims !== claims) this.close();
    else if (this.#hasNeedlessPass()) this.close();
  }

  /** Whether the socket has sent a pass, and the app now has another token, with its user's present rights. */
  #hasNeedlessPass(): boolean {
    const greeting = this.#greeting;
    if (greeting === undefined || greeting.sent === greeting.token) return false;
    const token = this.#options.users.latest?.accessToken;
    return token !== greeting.token && this.#credentialFor(greeting.url, token) === token;
  }

  #credentialFor(url: string, token: string | undefined): string | undefined {
    return this.#options.passPort?.passes?.requests.credentialFor(url, token) ?? token;
  }

  /** A working socket stays at its address when requests move to another. This makes it move too. */
  followAddress(): void {
    if (this.#href === this.#options.endpoint.lastAddress) return;
    this.close();
    // The former address may have refused the socket for so long that its subscriptions pause for seconds.
    endPauses();
  }

  close(): void {
    const socket = this.present;
    this.present = undefined;
    this.#claims = undefined;
    this.#greeting = undefined;
    socket?.close();
  }
}

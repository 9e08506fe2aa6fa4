/** Chooses between a WebSocket and a tunnel, by what has worked on this network. */
import { type Message, MessageType } from 'graphql-ws/client';
import { presentProtocol, protocolParameter } from '../../../common/protocol.ts';
import type { Address } from '../address.ts';
import type { DeviceClock } from '../device-clock.ts';
import { authorizationOf, type Fetch } from '../http.ts';
import type { Moment } from '../moments.ts';
import { type OpenWire, Race, type RaceListener } from './race.ts';
import { TunnelWire } from './tunnel-wire.ts';
import { WebSocketWire } from './web-socket-wire.ts';
import type { Wire } from './wire.ts';

export interface DialerOptions {
  readonly fetch: Fetch;
  readonly clock: DeviceClock;
  readonly webSocketImpl: unknown;
}

export interface Target {
  readonly address: Address;
  accessToken(): string | undefined;
}

/** Where WebSockets have worked, so many failures in a row are blamed on a restart or a cut. */
const excusedFailures = 3;

/** The pauses between the attempts to leave a tunnel. */
const upgradeMilliseconds = { first: 15_000, longest: 120_000 };

export class Dialer {
  readonly #options: DialerOptions;
  readonly #greetedAt = new WeakMap<Wire, Moment>();
  /** The last wire that the server has acknowledged. */
  #last: Wire | undefined;
  #failures = 0;

  constructor(options: DialerOptions) {
    this.#options = options;
  }

  dial(target: Target, listener: RaceListener): Race {
    const tunnel = () => this.#openTunnel(target);
    const webSocket = () => this.#openWebSocket(target);
    return new Race(this.#inOrder(webSocket, tunnel), tunnel, {
      won: (wire, acknowledgement) => {
        this.#last = wire;
        this.#failures = 0;
        const time = acknowledgement.payload?.time;
        const greetedAt = this.#greetedAt.get(wire);
        // Measures the clock's offset, which a device that has only read must also know before it goes offline (W41).
        if (typeof time === 'number' && greetedAt) this.#options.clock.measure(time, greetedAt);
        listener.won(wire, acknowledgement);
      },
      failed: (ending) => {
        this.#failures += 1;
        listener.failed(ending);
      },
    });
  }

  /**
   * Tries a WebSocket from time to time, if this wire is a tunnel.
   * @param found is called if the next `dial` will get a better wire @returns a function that stops the attempts
   */
  seekBetter(wire: Wire, target: Target, found: () => void): () => void {
    let timer: ReturnType<typeof setTimeout> | undefined;
    let race: Race | undefined;
    const tryAfter = (milliseconds: number) => {
      const failed = () => tryAfter(Math.min(2 * milliseconds, upgradeMilliseconds.longest));
      const won = (better: Wire) => {
        better.close();
        if (wire.isInMessage) return failed();
        this.#last = better;
        found();
      };
      timer = setTimeout(() => {
        // A tunnel that has carried a slow message stays, because a switch would make the subscriptions fetch their
        // results again.
        if (!wire.hadSlowMessage) race = new Race([() => this.#openWebSocket(target)], undefined, { won, failed });
      }, milliseconds);
    };
    if (wire instanceof TunnelWire) tryAfter(upgradeMilliseconds.first);
    return () => {
      clearTimeout(timer);
      race?.stop();
    };
  }

  #inOrder(webSocket: OpenWire, tunnel: OpenWire): readonly OpenWire[] {
    const last = this.#last;
    // Only a tunnel can resume in the middle of a message, so it comes first on a very slow network.
    if (last instanceof TunnelWire || last?.hadSlowMessage) return [tunnel, webSocket];
    return last && this.#failures < excusedFailures ? [webSocket] : [webSocket, tunnel];
  }

  #openWebSocket({ address, accessToken }: Target): Wire | undefined {
    const implementation = this.#options.webSocketImpl ?? globalThis.WebSocket;
    if (!isClass(implementation)) return undefined;
    try {
      const greet = () => {
        this.#greetedAt.set(wire, this.#options.clock.now());
        return greetingWith(accessToken());
      };
      const wire: Wire = new WebSocketWire(implementation, address, greet);
      return wire;
    } catch {
      // The page's policy forbids WebSockets.
      return undefined;
    }
  }

  #openTunnel(target: Target): Wire {
    const { fetch, clock } = this.#options;
    const accessToken = target.accessToken();
    const wire = new TunnelWire({ fetch, address: target.address, accessToken }, greetingWith(accessToken));
    this.#greetedAt.set(wire, clock.now());
    return wire;
  }
}

const greetingWith = (accessToken: string | undefined): Message => ({
  type: MessageType.ConnectionInit,
  payload: {
    ...(accessToken ? authorizationOf(accessToken) : { isVisitor: true }),
    [protocolParameter]: presentProtocol,
    wantsTime: true,
    wantsPieces: true,
  },
});

const isClass = (value: unknown): value is typeof WebSocket => typeof value === 'function';

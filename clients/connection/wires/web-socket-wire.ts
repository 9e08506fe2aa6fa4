/** W42. A WebSocket. It counts as lost when it falls silent, as a device that changes its network is not told so. */
import { GRAPHQL_TRANSPORT_WS_PROTOCOL, type Message, MessageType } from 'graphql-ws/client';
import { brokenOff } from '../../../common/tunnel-format.ts';
import type { Address } from '../address.ts';
import { Wire } from './wire.ts';

/** Browsers hide the server's own pings from a page, so the page pings, too. That also shows that it reads (L86). */
const pingMilliseconds = 15_000;

const silenceMilliseconds = { checked: 1_000, usual: 30_000, longest: 960_000 };

/** How long a server that sends no pieces may be silent. A long message may be the cause, so each cut doubles it. */
export class Patience {
  milliseconds = silenceMilliseconds.usual;

  grow(): void {
    this.milliseconds = Math.min(2 * this.milliseconds, silenceMilliseconds.longest);
  }

  reset(): void {
    this.milliseconds = silenceMilliseconds.usual;
  }
}

export class WebSocketWire extends Wire {
  readonly #socket: WebSocket;
  readonly #begun = performance.now();
  /** Undefined once the server has said that it sends pieces. */
  #patience: Patience | undefined;
  #handshakeMilliseconds = 0;
  #ping: ReturnType<typeof setTimeout> | undefined;
  #silence: ReturnType<typeof setTimeout> | undefined;
  #check: ReturnType<typeof setTimeout> | undefined;

  /** @throws what the constructor throws, for example under a Content Security Policy */
  constructor(Implementation: typeof WebSocket, address: Address, greeting: () => Message, patience: Patience) {
    super();
    this.#patience = patience;
    this.#socket = new Implementation(address.href.replace(/^http/, 'ws'), GRAPHQL_TRANSPORT_WS_PROTOCOL);
    this.#socket.onopen = () => this.send(greeting());
    this.#socket.onmessage = ({ data }) => this.#take(String(data));
    this.#socket.onerror = () => this.end(brokenOff);
    this.#socket.onclose = ({ code, reason }) => this.end({ code, reason });
  }

  send(message: Message): void {
    this.#socket.send(JSON.stringify(message));
  }

  check(): void {
    // The answer would wait behind the message.
    if (this.isInMessage || this.#patience || this.#check !== undefined) return;
    this.#check = setTimeout(() => this.end(brokenOff), silenceMilliseconds.checked + 4 * this.#handshakeMilliseconds);
    this.send({ type: MessageType.Ping });
  }

  protected release(): void {
    clearTimeout(this.#ping);
    this.#stopWaiting();
    this.#socket.onopen = null;
    this.#socket.onmessage = null;
    this.#socket.onclose = null;
    // A socket of `ws` throws an error that nobody listens to.
    this.#socket.onerror = () => {};
    this.#socket.close(1000, 'Normal Closure');
  }

  #take(text: string): void {
    this.#stopWaiting();
    this.#silence = setTimeout(() => this.#fellSilent(), silenceMilliseconds.usual);
    // In a hidden tab, an interval would run only once a minute.
    this.#ping ??= setTimeout(() => {
      this.#ping = undefined;
      this.send({ type: MessageType.Ping });
    }, pingMilliseconds);
    const message = this.receive(text);
    if (message?.type === MessageType.Pong) this.#patience?.reset();
    if (message?.type !== MessageType.ConnectionAck) return;
    this.#handshakeMilliseconds = performance.now() - this.#begun;
    if (message.payload?.sendsPieces === true) this.#patience = undefined;
  }

  #fellSilent(): void {
    const giveUp = () => {
      this.#patience?.grow();
      this.end(brokenOff);
    };
    const allowed = this.#patience?.milliseconds ?? silenceMilliseconds.usual;
    this.#silence = setTimeout(giveUp, allowed - silenceMilliseconds.usual);
    this.listener?.stalled?.();
  }

  #stopWaiting(): void {
    clearTimeout(this.#silence);
    clearTimeout(this.#check);
    this.#check = undefined;
  }
}

/**
 * A WebSocket. It counts as lost when it falls silent, because a device that changes its network gets no close event.
 */
import { GRAPHQL_TRANSPORT_WS_PROTOCOL, type Message, MessageType } from 'graphql-ws/client';
import { brokenOff } from '../../../common/tunnel-format.ts';
import type { Address } from '../address.ts';
import { Wire } from './wire.ts';

/**
 * Browsers hide the server's pings from a page, so the page sends its own. They also show the server that it is
 * reading.
 */
const pingMilliseconds = 15_000;

const silenceMilliseconds = { checked: 1_000, usual: 30_000 };

export class WebSocketWire extends Wire {
  readonly #socket: WebSocket;
  readonly #begun = performance.now();
  #handshakeMilliseconds = 0;
  #ping: ReturnType<typeof setTimeout> | undefined;
  #silence: ReturnType<typeof setTimeout> | undefined;
  #check: ReturnType<typeof setTimeout> | undefined;

  /** @throws what the constructor throws, for example under a Content Security Policy */
  constructor(Implementation: typeof WebSocket, address: Address, greeting: () => Message) {
    super();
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
    if (this.isInMessage || this.#check !== undefined) return;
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
    if (this.receive(text)?.type === MessageType.ConnectionAck)
      this.#handshakeMilliseconds = performance.now() - this.#begun;
  }

  /** A tab that was frozen may have messages waiting, which get one turn to arrive. */
  #fellSilent(): void {
    this.#silence = setTimeout(() => this.end(brokenOff));
    this.listener?.stalled?.();
  }

  #stopWaiting(): void {
    clearTimeout(this.#silence);
    clearTimeout(this.#check);
    this.#check = undefined;
  }
}

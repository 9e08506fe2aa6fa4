/**
 * A tunnel carries the messages of a WebSocket in POST requests to the GraphQL endpoint. Both directions count what
 * they have carried, so any request may be lost or repeated.
 *
 * See docs/internals/formats.md, section "Tunnels".
 *
 * Simpler designs fall short. One event stream for each subscription would exhaust a browser's six connections, and
 * give events no common order. Stateless polling would run each live query again, and lose the events between polls.
 * The single connection mode of graphql-sse needs sticky sessions, and a proxy that does not buffer.
 */

/** The member `tunnel` of a request's body. Routes that forward a request often drop its headers and its query. */
export interface TunnelRequest {
  /** Undefined opens a tunnel. */
  readonly id?: string | undefined;
  readonly write?: TunnelWrite | undefined;
  readonly read?: TunnelRead | undefined;
  readonly closes?: boolean | undefined;
}

/** A part of the client's messages, each of which ends with a line feed. */
export interface TunnelWrite {
  /** The number of characters before this part. */
  readonly offset: number;
  readonly text: string;
}

export interface TunnelRead {
  /** The number of messages that the client has. A piece counts as a message. */
  readonly received: number;
  /** The response ends once its messages have this length. */
  readonly characters: number;
  readonly waitMilliseconds: number;
  /** Whether the response stays open after its first messages. */
  readonly streams: boolean;
}

/** As in the close event of a WebSocket. */
export interface Closure {
  readonly code: number;
  readonly reason: string;
}

/** Abnormal Closure (RFC 6455, section 7.4.1). */
export const brokenOff: Closure = { code: 1006, reason: '' };

/** A response has server-sent events: `open` with the tunnel's id, then messages, and perhaps `close`. */
export const tunnelEvent = (name: 'open' | 'message' | 'close', data: string): string =>
  `event: ${name}\ndata: ${data}\n\n`;

/** @param text an event without the empty line after it */
export function parseTunnelEvent(text: string): { readonly name: string; readonly data: string } {
  const [, name = '', data = ''] = /^event: (\w+)\ndata: (.*)$/s.exec(text) ?? [];
  return { name, data };
}

/** Opens the WebSocket of a spoke, and says in the operator's terms why that failed. */
import type { IncomingMessage } from 'node:http';
import type { Duplex } from 'node:stream';
import { WebSocket } from 'ws';
import { shortened } from '../jobs/problems.ts';
import { agentFor, ProxyFailure } from './forward-proxy.ts';
import { decidesHeader, erasesHeader, type HubSettings, linkPath, newSiteHeader, siteHeader } from './hub-settings.ts';
import { type LinkEnd, type LinkLimits, offeredCompression } from './link-socket.ts';

export interface DialOptions {
  readonly hub: HubSettings;
  /** The id of this site's log. */
  readonly site: string;
  readonly isNew: boolean;
  readonly limits: LinkLimits;
  readonly signal: AbortSignal;
}

/**
 * Never rejects.
 * @param use called before the first message; settles when the socket is closed
 */
export function dial(
  { hub, site, isNew, limits, signal }: DialOptions,
  use: (socket: WebSocket, stream: Duplex) => Promise<LinkEnd>,
): Promise<LinkEnd> {
  // It follows no redirect, so the token goes to no other address.
  const socket = new WebSocket(hub.url + linkPath, {
    headers: {
      authorization: hub.authorization,
      [siteHeader]: site,
      [decidesHeader]: '1',
      [erasesHeader]: '1',
      ...(isNew && { [newSiteHeader]: '1' }),
    },
    agent: agentFor(hub),
    handshakeTimeout: limits.handshakeMilliseconds,
    maxPayload: limits.hubMessageBytes,
    perMessageDeflate: offeredCompression,
    autoPong: false,
  });
  const abort = () => socket.terminate();
  signal.addEventListener('abort', abort);
  return new Promise<LinkEnd>((resolve) => {
    const failed = (error: Error) => resolve({ problem: problemOfError(error, hub), isRefusal: false });
    socket.on('error', failed);
    socket.once('unexpected-response', (_, response) => {
      void textOf(response).then((text) => {
        resolve(failureOf(response, text));
        socket.terminate();
      });
    });
    socket.once('upgrade', ({ socket: stream }) =>
      socket.once('open', () => {
        signal.removeEventListener('abort', abort);
        resolve(use(socket, stream));
      }),
    );
  }).finally(() => signal.removeEventListener('abort', abort));
}

const longestText = 1_000;

/** The reason that a hub gives. The pages of proxies say nothing of use. */
async function textOf(response: IncomingMessage): Promise<string> {
  let text = '';
  if (!response.headers['content-type']?.startsWith('text/plain')) return text;
  try {
    for await (const chunk of response.setEncoding('utf8')) {
      text += chunk;
      if (text.length >= longestText) break;
    }
  } catch {
    // The status is enough.
  }
  return shortened(text.trim());
}

function failureOf({ statusCode: status = 0, headers }: IncomingMessage, text: string): LinkEnd {
  const isRefusal = status < 500;
  if (status >= 300 && status < 400) {
    const problem = `HUB_URL redirects to ${shortened(headers.location ?? 'another address')}: give the hub's own address`;
    return { isRefusal, problem };
  }
  if (text !== '' && status !== 404) return { isRefusal, problem: `the hub refused the link: ${text}` };
  const remedy = isRefusal
    ? `check HUB_URL, that the hub's release has linked sites, and that its proxy passes WebSockets at ${linkPath}`
    : 'the proxy in front of the hub may not reach it';
  return { isRefusal, problem: `the hub's address answered with the status ${status}: ${remedy}` };
}

function problemOfError(error: Error, { proxy }: HubSettings): string {
  if (error instanceof ProxyFailure) return error.message;
  const code = 'code' in error ? String(error.code) : '';
  if (/CERT|SELF_SIGNED|UNABLE_TO_VERIFY/.test(code))
    return `the hub's certificate is not accepted (${code}): renew it, check this machine's clock, or name its authority in NODE_EXTRA_CA_CERTS`;
  if (code === 'EPROTO') return 'the hub does not speak TLS at this address: check the scheme and the port of HUB_URL';
  const remedy = proxy
    ? 'check HUB_PROXY and HUB_URL'
    : 'check the network and HUB_URL; behind a forward proxy, set HUB_PROXY';
  return `the hub cannot be reached (${shortened(code || error.message)}): ${remedy}`;
}

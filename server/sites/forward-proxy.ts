/** The connections of a spoke to its hub: direct, or through a forward proxy by CONNECT (RFC 9110). */
import * as http from 'node:http';
import * as https from 'node:https';
import * as querystring from 'node:querystring';
import { Duplex, PassThrough, pipeline } from 'node:stream';
import { slowHandshakes } from '../../common/http/handshakes.ts';
import type { HubSettings } from './hub-settings.ts';

/** Its message is a line for the operator, without the proxy's password. */
export class ProxyFailure extends Error {
  readonly code = 'PROXY_FAILURE';
}

export const protocolOf = (url: string): typeof http | typeof https => (url.startsWith('https:') ? https : http);

export const agentFor = (
  { url, proxy }: Pick<HubSettings, 'url' | 'proxy'>,
  options?: http.AgentOptions,
): http.Agent =>
  proxy === undefined
    ? new (protocolOf(url).Agent)({ ...slowHandshakes, ...options })
    : new TunnelAgent(proxy, new URL(url), options);

/** TLS goes from end to end, so the proxy sees neither the token nor a document. */
class TunnelAgent extends https.Agent {
  readonly #proxy: URL;
  readonly #target: string;

  constructor(proxy: URL, { hostname, port }: URL, options: http.AgentOptions | undefined) {
    super(options);
    this.#proxy = proxy;
    this.#target = `${hostname}:${port || 443}`;
  }

  override createConnection(options: https.RequestOptions) {
    const inTunnel = { ...options, socket: tunnel(this.#proxy, this.#target) };
    return super.createConnection(inTunnel);
  }
}

/** The stream is there at once, so the timeout, the signal and the agent's limit of a request cover its opening. */
function tunnel(proxy: URL, target: string): Duplex {
  const [up, down] = [new PassThrough(), new PassThrough()];
  // Node takes a pair of its own streams, which some versions of its types do not know.
  const stream = Duplex.from(Object({ writable: up, readable: down }));
  const fail = (problem: string) => stream.destroy(new ProxyFailure(`the proxy at ${proxy.origin} ${problem}`));
  const headers = { host: target, ...(proxy.username !== '' && { 'proxy-authorization': credentialsOf(proxy) }) };
  const options = { ...slowHandshakes, method: 'CONNECT', path: target, headers, agent: false };
  // Node would check the proxy's certificate against the header `host`.
  const request = protocolOf(proxy.origin).request(proxy.origin, { ...options, servername: nameOf(proxy) });
  stream.once('close', () => request.destroy());
  request.on('error', (error) =>
    fail(`cannot be reached (${'code' in error ? error.code : error.name}): check HUB_PROXY`),
  );
  request.once('connect', ({ statusCode: status = 0 }, socket) => {
    pipeline(up, socket.setNoDelay(), down, (error) => error && stream.destroy(error));
    if (status === 407) fail('answered with the status 407: put its user and password into HUB_PROXY');
    else if (status >= 300) fail(`answered with the status ${status}: check that it allows and reaches ${target}`);
  });
  request.end();
  return stream;
}

const nameOf = ({ hostname }: URL): string => (/^\[|^[\d.]+$/.test(hostname) ? '' : hostname);

const credentialsOf = ({ username, password }: URL): string =>
  `Basic ${Buffer.from(querystring.unescape(`${username}:${password}`)).toString('base64')}`;

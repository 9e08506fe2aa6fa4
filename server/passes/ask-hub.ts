/** A spoke's request about a pass, which it sends to its hub with its own token. */
import type * as http from 'node:http';
import { passLimits } from '../../common/limits/passes.ts';
import type { Timers } from '../../replica/environment/timers.ts';
import { agentFor, protocolOf } from '../sites/forward-proxy.ts';
import type { HubSettings } from '../sites/hub-settings.ts';

export interface HubAnswer {
  readonly status: number;
  readonly body: object;
}

/**
 * It follows no redirect, so the credentials go to no other address.
 * @throws {Error} the hub does not answer in time, or a proxy answers in its place
 */
export async function askHub(
  hub: HubSettings,
  timers: Timers,
  path: string,
  ofUser: Readonly<Record<string, string | undefined>>,
): Promise<HubAnswer> {
  const headers = { authorization: hub.authorization, ...ofUser };
  const late = new AbortController();
  using _ = timers.after(passLimits.relayMilliseconds, () => late.abort());
  const options = { method: 'POST', headers, agent: agentFor(hub), signal: late.signal };
  const response = await new Promise<http.IncomingMessage>((resolve, reject) => {
    protocolOf(hub.url)
      .request(hub.url + path, options, resolve)
      .on('error', reject)
      .end();
  });
  return { status: response.statusCode ?? 0, body: await jsonOf(response) };
}

/** @throws {Error} it is the page of a proxy */
async function jsonOf(response: http.IncomingMessage): Promise<object> {
  let text = '';
  for await (const piece of response.setEncoding('utf8')) {
    text += piece;
    if (text.length > passLimits.answerCharacters) throw new RangeError('the answer is too long');
  }
  return JSON.parse(text);
}

/** Sends the writes. `fetch` would overload this process: it looks at all its connections for each request. */
import { Agent, request } from 'node:http';
import { json } from 'node:stream/consumers';

/** A request that finds no free connection opens another, and fails after a minute of silence. */
const agent = new Agent({ keepAlive: true, timeout: 60_000 });

export function post(url: string, token: string, query: string, variables: object): Promise<unknown> {
  const headers = { 'content-type': 'application/json', authorization: `Bearer ${token}` };
  return new Promise((resolve, reject) => {
    const sent = request(url, { method: 'POST', headers, agent }, (answer) => resolve(json(answer)));
    sent.on('timeout', () => sent.destroy(new Error('a write got no answer')));
    sent.on('error', reject);
    sent.end(JSON.stringify({ query, variables }));
  });
}

/** `npm run bench -- next` measures what rendered requests leave in a server of Next.js. Option: `--requests N`. */
import { setTimeout } from 'node:timers/promises';
import { parseArgs } from 'node:util';
import { libraryLimits } from '../../common/limits/libraries.ts';
import { cookieOf, openNextSite } from '../../test/clients/next/next-site.ts';
import { publish } from '../publish.ts';
import { formatNumber } from '../results.ts';
import { markdownTable } from '../table.ts';

const { values: options } = parseArgs({ options: { requests: { type: 'string', default: '1000' } } });
const users = ['ann', 'bob', 'cat', 'dan', 'eve'];
const steps = 4;
const perStep = Number(options.requests) / steps;
/** V8 keeps the code that it compiles in the first requests. */
const warmUpRequests = 500;

await using site = await openNextSite('start');
for (const user of users) await site.add(user, `note of ${user} `.repeat(100));

/** @returns the bytes in use afterwards */
async function render(requests: number): Promise<number> {
  async function browse(user: string) {
    for (let count = 0; count < requests / users.length; count += 1) {
      const html = await site.textAt('/cookie', { headers: { cookie: cookieOf(user) } });
      if (!html.includes(`<p>note of ${user}`)) throw new Error(`the page lacks the note of ${user}`);
    }
  }
  await Promise.all(users.map(browse));
  await setTimeout(libraryLimits.unmountedMilliseconds);
  // Finalizers free more after the first collection.
  await site.textAt('/heap');
  return Number(await site.textAt('/heap'));
}

const first = await render(warmUpRequests);
const rows = [['Requests', 'Heap, MB', 'Ratio', 'Sockets opened', 'Connections in use']];
for (let step = 0; step <= steps; step += 1) {
  const bytes = step === 0 ? first : await render(perStep);
  const figures = [step * perStep, bytes / 1e6, bytes / first, site.line.sockets, await site.connections()];
  rows.push(figures.map(formatNumber));
}

publish('What rendered requests leave', [
  `${users.length} users with cookies load a page of a production build of [Next.js](../../docs/clients/next.md) at once, after`,
  `${warmUpRequests} requests that warm it up. The heap is that of Next's process after a collection. The sockets are`,
  'all WebSockets that it has opened to Tideline. A connection is in use unless HTTP keeps it idle.',
  '',
  markdownTable(rows),
]);

/**
 * `npm run bench -- site --part NAME` runs one part of the benchmark of a site; `mutations` by default. Each part names its
 * other options in its file, and writes its own section of results.md.
 */
import { parseArgs } from 'node:util';

const parts = new Map<string, () => Promise<unknown>>([
  // Importing a part runs it.
  ['mutations', () => import('./mutations.ts')],
  ['rolling', () => import('./rolling/main.ts')],
  ['bucket', () => import('./bucket.ts')],
  ['stock', () => import('./stock.ts')],
  ['bookings', () => import('./bookings.ts')],
  ['namespaces', () => import('./namespaces.ts')],
]);

const { values } = parseArgs({ options: { part: { type: 'string', default: 'mutations' } }, strict: false });
const run = parts.get(String(values.part));
if (run === undefined)
  throw new Error(`--part ${values.part} is unknown: choose one of ${[...parts.keys()].join(', ')}`);
await run();

/** An embedded server on a folder. It answers the questions of measure.ts. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { readConfiguration } from '../../server/config/configuration.ts';
import { serve } from '../../server/process/server.ts';
import { openSystem } from '../../server/system.ts';
import { collection } from '../crdt/workload.ts';
import { heapBytes } from '../heap.ts';
import { answerQuestions, cpuMicroseconds } from '../site/child.ts';

const [folder = '', definitions = ''] = process.argv.slice(2);
const environment = {
  PORT: '0',
  DATA_DIR: folder,
  COLLECTIONS: definitions,
  ACCESS: 'open',
  CLIENT_COST_PER_MINUTE: '1000000000',
  // As in production: a server for its developer alone looks for names that do not exist.
  PUBLIC_URL: 'https://api.example.org',
  LOG_LEVEL: 'warn',
};
const configuration = readConfiguration(environment, 'bench', process.cwd());
const begun = performance.now();
const tideline = await serve(configuration, openSystem(configuration.logLevel));
await tideline.ready;
const startSeconds = (performance.now() - begun) / 1_000;
let delay = monitorEventLoopDelay();
const millisecond = 1e6;

answerQuestions({
  port: () => Number(new URL(tideline.url).port),
  cpu: cpuMicroseconds,
  start: () => startSeconds,
  heap: heapBytes,
  /** @returns the seconds in which documents are read one by one */
  read: (ids) => {
    if (!Array.isArray(ids)) return Number.NaN;
    const begun = performance.now();
    using view = tideline.replica.read();
    for (const id of ids) if (view.get(collection, String(id)) === undefined) throw new Error(`${id} is missing`);
    return (performance.now() - begun) / 1_000;
  },
  watchDelay: async () => {
    // One that is enabled again counts its pause as a delay.
    delay = monitorEventLoopDelay({ resolution: 1 });
    delay.enable();
    // It measures from its first sample on.
    await sleep(5);
  },
  /** The longest delay of the event loop since `watchDelay`, in milliseconds. */
  longestDelay: () => {
    delay.disable();
    return delay.max / millisecond;
  },
  /** The delay that one in a thousand samples exceeded since `watchDelay`, in milliseconds. */
  rareDelay: () => delay.percentile(99.9) / millisecond,
  close: () => tideline.close(),
});

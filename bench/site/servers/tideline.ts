/** One replica, opened as by `npx tideline`, with timing from an argument in JSON. */
import { monitorEventLoopDelay } from 'node:perf_hooks';
import { openServer } from '../../open-server.ts';
import { answerQuestions, cpuMicroseconds } from '../child.ts';

const [redisUrl = '', name = 'replica', definitions = '', timing = '{}'] = process.argv.slice(2);
const environment = { REDIS_URL: redisUrl, REPLICA_ID: name, COLLECTIONS: definitions };
const begun = performance.now();
const { tideline, port } = await openServer(environment, { timing: JSON.parse(timing) });
const startMilliseconds = performance.now() - begun;
const delay = monitorEventLoopDelay({ resolution: 1 });
const millisecond = 1e6;
answerQuestions({
  port: () => port,
  cpu: cpuMicroseconds,
  usage: () => process.cpuUsage(),
  start: () => startMilliseconds,
  memory: () => process.memoryUsage().rss,
  appends: () => tideline.replica.counters.appends,
  watchDelay: () => {
    delay.reset();
    delay.enable();
  },
  /** The longest delay of the event loop since `watchDelay`, in milliseconds. */
  longestDelay: () => {
    delay.disable();
    return delay.max / millisecond;
  },
});

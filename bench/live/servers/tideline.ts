/** One embedded replica, as `npm start` opens it. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { serve } from '../../../server/process/server.ts';
import { openSystem } from '../../../server/system.ts';
import { answerQuestions, cpuMicroseconds } from '../../site/child.ts';

const [, definitions = ''] = process.argv.slice(2);
const environment = {
  PORT: '0',
  DATA_DIR: mkdtempSync(join(tmpdir(), 'tideline-bench-')),
  COLLECTIONS: definitions,
  LOG_LEVEL: 'warn',
};
const configuration = readConfiguration(environment, 'bench', process.cwd());
const tideline = await serve(configuration, openSystem(configuration.logLevel));
await tideline.ready;

setFlagsFromString('--expose-gc');
const collectGarbage: unknown = runInNewContext('gc');

answerQuestions({
  port: () => Number(new URL(tideline.url).port),
  cpu: cpuMicroseconds,
  /** The size of V8's heap and of buffers after a full garbage collection, in bytes. */
  live: () => {
    for (let round = 0; round < 3; round++) if (typeof collectGarbage === 'function') collectGarbage();
    const { heapUsed, external } = process.memoryUsage();
    return heapUsed + external;
  },
});

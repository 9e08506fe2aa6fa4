/** One embedded replica, as `npx tideline` opens it. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfiguration } from '../../../server/config/configuration.ts';
import { serve } from '../../../server/process/server.ts';
import { openSystem } from '../../../server/system.ts';
import { heapBytes } from '../../heap.ts';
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

answerQuestions({
  port: () => Number(new URL(tideline.url).port),
  cpu: cpuMicroseconds,
  live: heapBytes,
});

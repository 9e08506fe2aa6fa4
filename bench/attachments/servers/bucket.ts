/** One embedded replica, which keeps its attachments in the bucket that the environment names. */
import { existsSync, mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { readConfiguration } from '../../../server/configuration.ts';
import { serve } from '../../../server/server.ts';
import { openSystem } from '../../../server/system.ts';
import { answerQuestions } from '../../site/child.ts';

const environment = {
  BLOB_STORE: process.env.BLOB_STORE,
  AWS_ENDPOINT_URL: process.env.AWS_ENDPOINT_URL,
  PORT: '0',
  DATA_DIR: mkdtempSync(join(tmpdir(), 'tideline-bench-')),
  LOG_LEVEL: 'warn',
  MAX_UPLOAD_BYTES: `${1e12}`,
  CLIENT_UPLOAD_BYTES_PER_DAY: `${1e12}`,
};
const configuration = readConfiguration(environment, 'bench', process.cwd(), existsSync);
const tideline = await serve(configuration, openSystem(configuration.logLevel));
await tideline.ready;

answerQuestions({ port: () => Number(new URL(tideline.url).port) });

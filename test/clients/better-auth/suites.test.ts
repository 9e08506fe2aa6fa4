/** Better Auth's own suites for adapters, all of them and with no test disabled. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import * as suites from '@better-auth/test-utils/adapter';
import { type BetterAuthOptions, betterAuth } from 'better-auth';
import { authCollections, authenticateWith, tidelineAdapter } from '../../../server/better-auth/better-auth.ts';
import { createTideline, type EmbeddedTideline } from '../../../server/embedded.ts';

const dataDir = await mkdtemp(join(tmpdir(), 'tideline-auth-'));
const database = tidelineAdapter();
let running: { readonly tideline: EmbeddedTideline; readonly shape: string } | undefined;

/** A migration is a deploy with other definitions. */
async function deploy(options: BetterAuthOptions): Promise<void> {
  const collections = authCollections(options);
  const shape = JSON.stringify(collections);
  if (shape === running?.shape) return;
  await running?.tideline.close();
  const authenticate = authenticateWith(betterAuth({ ...options, database }));
  running = { shape, tideline: await createTideline({ collections, authenticate, dataDir, logLevel: 'error' }) };
}

const { execute } = await suites.testAdapter({
  adapter: () => database,
  runMigrations: deploy,
  overrideBetterAuthOptions: (options) => ({
    ...options,
    baseURL: 'http://localhost:3000',
    telemetry: { enabled: false },
  }),
  tests: [
    suites.normalTestSuite(),
    suites.transactionsTestSuite(),
    suites.authFlowTestSuite(),
    suites.caseInsensitiveTestSuite(),
    suites.joinsTestSuite(),
    suites.uuidTestSuite(),
    suites.numberIdTestSuite(),
  ],
  async onFinish() {
    await running?.tideline.close();
    await rm(dataDir, { recursive: true, force: true });
  },
});

execute();

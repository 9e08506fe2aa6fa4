import { expect, it, vi } from 'vitest';
import type { OperationClient } from '../../../../clients/client/api/types.ts';
import { createRelayEnvironment } from '../../../../clients/relay/relay.ts';
import { tidelineExchange } from '../../../../clients/urql/urql.ts';

// The exports by which @urql/core 4 and Relay 15 differ from later versions.
vi.mock('@urql/core', () => ({ dedupExchange: {} }));
vi.mock('relay-runtime', () => ({
  default: { Environment: class {}, fetchQuery_DEPRECATED() {}, RelayFeatureFlags: {} },
}));

it.each([
  ['@urql/core 5 to 6', tidelineExchange],
  ['relay-runtime 16 to 21', createRelayEnvironment],
])('refuses an old version, and asks for %s', (range, adapt) => {
  const error = { code: 'UNSUPPORTED_VERSION', message: expect.stringContaining(range) };

  expect(() => adapt({} as OperationClient)).toThrow(expect.objectContaining(error));
});

import { afterEach, expect, it, vi } from 'vitest';
import { command as check } from '../../../cli/commands/check.ts';
import { runCommand } from '../../cli/start-script.ts';
import { freePort } from '../../servers/free-port.ts';
import { startRedis } from '../../servers/redis.ts';

afterEach(() => void vi.unstubAllEnvs());

it('P34: tideline check finds a replica without a disk whose Redis may lose writes', async () => {
  await using redis = await startRedis({ appendOnly: false });
  check.setOptionValueWithSource('url', `http://127.0.0.1:${await freePort()}/graphql`, 'default');
  vi.stubEnv('REDIS_URL', redis.url);
  vi.stubEnv('DATA_DIR', '');

  expect(await runCommand(check)).toMatchObject({ code: 1, stderr: expect.stringContaining('REDIS_IS_DURABLE=true') });
  vi.stubEnv('REDIS_IS_DURABLE', 'true');
  expect(await runCommand(check)).toMatchObject({ code: 0, stderr: '' });
});

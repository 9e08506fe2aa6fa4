import { once } from 'node:events';
import { setImmediate } from 'node:timers/promises';
import { expect, it } from 'vitest';
import { Jobs } from '../../../server/jobs/jobs.ts';
import { quiet, timers } from '../../replica/replicas.ts';

it('closes only once the work on the data folder has ended', async () => {
  const jobs = new Jobs({ leases: undefined, token: 't', isAble: () => true, timers, logger: quiet });
  let hasEnded = false;
  jobs.runOnFolder(async (signal) => {
    await once(signal, 'abort');
    await setImmediate();
    hasEnded = true;
  });

  await jobs.close();

  expect(hasEnded).toBe(true);
});

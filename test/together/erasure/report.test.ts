/** What the report of an erasure says about files that stay. */
import { expect, it, onTestFinished, vi } from 'vitest';
import { allowLoggedError } from '../../servers/failure-guard.ts';
import { startMockBucket } from '../../servers/mock-bucket.ts';
import { openServer } from '../../servers/tideline.ts';
import { addPhoto } from './photo.ts';
import { environment, eraseAda, reaches, reportAt, run, system } from './site.ts';

it('names the uploads of refused writes as out of reach', async () => {
  await using site = await openServer(environment, system);
  await addPhoto(site);

  const { erase } = await run(
    site,
    'mutation { erase(collection: "users", id: "ada") { outOfReach { place remedy } } }',
  );

  expect(erase.outOfReach).toContainEqual({
    place: expect.stringContaining('refused'),
    remedy: expect.stringContaining('37 days'),
  });
});

it('names the action that a bucket denies, and finishes once it is allowed', async () => {
  allowLoggedError('the bucket of BLOB_STORE cannot be used');
  await using bucket = await startMockBucket();
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
  await using site = await openServer({ ...environment, ...bucket.environment, BLOB_STORE: 's3://files/a' }, system);
  await addPhoto(site);
  bucket.deniedMethods.add('DELETE');

  await run(site, eraseAda);

  const held = { state: 'FORGETTING', problem: expect.stringMatching(/denies delete.*s3:DeleteObject/) };
  await expect.poll(() => reportAt(site), { timeout: 20_000 }).toMatchObject(held);
  bucket.deniedMethods.clear();
  expect(await reaches(site, 'DONE')).toMatchObject({ problem: null });
}, 120_000);

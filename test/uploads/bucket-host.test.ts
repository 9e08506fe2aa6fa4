/** AWS_S3_FORCE_PATH_STYLE, with a bucket that takes its name only in the host. */
import dns from 'node:dns';
import { afterEach, expect, it, vi } from 'vitest';
import { parseBucketAddress } from '../../uploads/blobs/bucket-address.ts';
import { openBucketClient } from '../../uploads/blobs/bucket-client.ts';
import { PutObjectCommand } from '../../uploads/blobs/s3.ts';
import { startMockBucket } from '../servers/mock-bucket.ts';

afterEach(() => vi.unstubAllEnvs());

async function keysAfterPut(settings: Readonly<Record<string, string>>): Promise<readonly string[]> {
  await using bucket = await startMockBucket('files.localhost');
  // Not every system resolves the names below localhost.
  const { lookup } = dns;
  using _ = vi.spyOn(dns, 'lookup').mockImplementation((_name, ...rest) => lookup('127.0.0.1', ...rest));
  for (const [name, value] of Object.entries(bucket.environment)) vi.stubEnv(name, value);
  const endpoint = { AWS_ENDPOINT_URL: bucket.url.replace('127.0.0.1', 'localhost') };
  const client = openBucketClient(parseBucketAddress('s3://files', { ...endpoint, ...settings }));
  await client.send(new PutObjectCommand({ Bucket: 'files', Key: 'a/b', Body: 'x' })).finally(() => client.destroy());
  return [...bucket.objects.keys()];
}

it("puts the bucket's name into the host if it is false", async () => {
  expect(await keysAfterPut({ AWS_S3_FORCE_PATH_STYLE: 'false' })).toEqual(['a/b']);
});

it('puts the name into the path by default', async () => {
  await expect(keysAfterPut({})).rejects.toMatchObject({ name: 'PathStyleDomainForbidden' });
});

it('refuses another value than true or false', () => {
  expect(() => parseBucketAddress('s3://files', { AWS_S3_FORCE_PATH_STYLE: 'host' })).toThrow('true or false');
});

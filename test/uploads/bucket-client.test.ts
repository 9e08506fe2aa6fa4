import { text } from 'node:stream/consumers';
import { expect, it } from 'vitest';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { type Environment, startServer } from '../servers/tideline.ts';
import { patterned, serve, upload } from './fixtures.ts';

const report = `
  import { writeSync } from 'node:fs';
  import { Session } from 'node:inspector';
  function isLoaded() {
    const urls = [];
    const session = new Session().on('Debugger.scriptParsed', ({ params }) => urls.push(params.url));
    session.connect();
    session.post('Debugger.enable');
    session.disconnect();
    return urls.some((url) => url.includes('/blobs/s3.'));
  }
  process.on('exit', () => writeSync(1, 'S3 client loaded: ' + isLoaded()));`;

/** @returns what a server has printed that took an upload */
async function outputOf(environment: Environment): Promise<string> {
  const NODE_OPTIONS = `--import=data:text/javascript,${encodeURIComponent(report)}`;
  await using server = await startServer({ ...environment, NODE_OPTIONS });
  await upload(server, patterned(100));
  await server.stop();
  return server.child.lastWords;
}

it('loads the S3 client only if a bucket is configured', async () => {
  // This mock of a bucket knows too few calls to pass the server's check.
  allowLoggedError('the bucket of BLOB_STORE cannot be used');
  const storedPaths = new Set<string | undefined>();
  await using bucket = await serve(async (request, response) => {
    await text(request);
    const path = request.url?.split('?')[0];
    if (request.method === 'PUT') storedPaths.add(path);
    response.writeHead(storedPaths.has(path) ? 200 : 404).end();
  });
  const aws = { AWS_ENDPOINT_URL_S3: bucket.url, AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };

  expect(await outputOf(aws)).toMatch(/S3 client loaded: false$/);
  expect(await outputOf({ ...aws, BLOB_STORE: 's3://files' })).toMatch(/S3 client loaded: true$/);
});

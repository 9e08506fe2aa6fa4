/**
 * A bucket in memory, with the answers of hosted services that SeaweedFS never gives. As Google Cloud Storage does, it
 * answers 404 to the deletion of an absent object. As Amazon's directory buckets do, it lists in another order than
 * that of the keys, and only by prefixes that end with a slash.
 */
import { buffer } from 'node:stream/consumers';
import { serve } from '../uploads/fixtures.ts';

type Objects = Map<string, { readonly bytes: Buffer; writtenAt: number }>;

/** @param host if given, the bucket refuses all other host names, and expects no bucket's name in the path */
export async function startMockBucket(host?: string) {
  const objects: Objects = new Map();
  /** The HTTP methods for which the credentials lack the permission. */
  const deniedMethods = new Set<string>();
  const server = await serve(async (request, response) => {
    const { pathname, searchParams } = new URL(request.url ?? '', 'http://127.0.0.1');
    const key = decodeURIComponent(
      pathname
        .split('/')
        .slice(host === undefined ? 2 : 1)
        .join('/'),
    );
    const [bytes, found] = [await buffer(request), objects.get(key)];
    const prefix = searchParams.get('prefix') ?? '';
    const refuse = (status: number, code: string) =>
      void response.writeHead(status).end(`<Error><Code>${code}</Code></Error>`);
    if (host !== undefined && !request.headers.host?.startsWith(`${host}:`))
      return refuse(403, 'PathStyleDomainForbidden');
    if (deniedMethods.has(request.method ?? '')) return refuse(403, 'AccessDenied');
    if (/[^/]$/.test(prefix)) return refuse(400, 'InvalidRequest');
    if (key === '') return void response.end(listing(objects, prefix, searchParams.has('delimiter')));
    if (request.method === 'PUT') objects.set(key, { bytes, writtenAt: Date.now() });
    else if (found === undefined) return refuse(404, 'NoSuchKey');
    else if (request.method === 'DELETE') objects.delete(key);
    else response.setHeader('content-length', found.bytes.length).write(found.bytes);
    response.end();
  });
  const environment = { AWS_ENDPOINT_URL: server.url, AWS_ACCESS_KEY_ID: 'test', AWS_SECRET_ACCESS_KEY: 'test' };
  return { ...server, objects, deniedMethods, environment };
}

function listing(objects: Objects, prefix: string, hasFolders: boolean): string {
  const entries = new Set<string>();
  for (const [key, { bytes, writtenAt }] of objects) {
    if (!key.startsWith(prefix)) continue;
    const folder = hasFolders ? key.slice(0, key.indexOf('/', prefix.length) + 1) : '';
    const time = `<LastModified>${new Date(writtenAt).toISOString()}</LastModified>`;
    if (folder !== '') entries.add(`<CommonPrefixes><Prefix>${folder}</Prefix></CommonPrefixes>`);
    else entries.add(`<Contents><Key>${key}</Key><Size>${bytes.length}</Size>${time}</Contents>`);
  }
  return `<ListBucketResult>${[...entries].join('')}</ListBucketResult>`;
}

/** The memory behind the URLs of `fileUrl` is bounded. The records here claim more bytes than their blobs have. */
import { expect, it, onTestFinished } from 'vitest';
import { createClient, memoryStorage } from '../../../../clients/client/client.ts';
import { FileUrls } from '../../../../clients/client/files/file-urls.ts';
import { Status } from '../../../../clients/connection/status.ts';
import { WritableStore } from '../../../../clients/connection/store.ts';
import { nobody } from '../../../../clients/connection/users.ts';
import { Reads } from '../../../../clients/device/reads.ts';
import { UserFiles } from '../../../../clients/files/user-files.ts';
import { deviceFileLimits } from '../../../../common/limits/devices.ts';
import { openServer } from '../../../servers/tideline.ts';
import { pictureOf, shownBy } from './blog.ts';

const { urlBytes, urlDownloadBytes } = deviceFileLimits;

async function open() {
  const server = await openServer();
  const client = createClient({ url: `${server.url}/graphql` });
  const ended = new AbortController();
  onTestFinished(async () => {
    ended.abort();
    await client.close();
    await server[Symbol.asyncDispose]();
  });
  const files = new UserFiles({
    connection: client.connection,
    user: nobody,
    signal: ended.signal,
    storage: memoryStorage(),
    name: 'url limits',
    status: new Status(),
    cacheBytes: 0,
    sha256: undefined,
    pauseChoice: new WritableStore({ isPaused: false, at: 0 }),
    isLeader: () => false,
    token: () => undefined,
  });
  const reads = new Reads();
  const changed: string[] = [];
  const urls = new FileUrls({
    files,
    signal: ended.signal,
    isConnected: () => true,
    changed: (ids) => changed.push(...ids),
    watched: () => [reads],
  });
  function urlOf(id: string, size: number = urlDownloadBytes) {
    urls.offer(id, pictureOf(id));
    return urls.urlOf({ id, size, sha256: '', filename: undefined, contentType: 'image/png', metadata: {} });
  }
  return { urlOf, reads, changed };
}

it('leaves a picture that is too large to download to the server', async () => {
  const { urlOf } = await open();

  expect(urlOf('huge', urlDownloadBytes + 1)).toBeUndefined();
});

it('revokes the URLs that no watch shows once another file needs their room', async () => {
  const { urlOf, reads, changed } = await open();
  const [watched, unwatched] = Array.from({ length: urlBytes / urlDownloadBytes }, (_, place) => urlOf(`p${place}`));
  reads.ids.push({ collection: '', id: 'p0' });

  expect(urlOf('late')).toBeUndefined();

  await expect.poll(() => changed).toEqual(['late']);
  expect(await Promise.all([watched, unwatched, urlOf('late')].map(shownBy))).toEqual(['p0', 'revoked', 'late']);
});

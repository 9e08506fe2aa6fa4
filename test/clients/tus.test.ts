/** Clients of the tus protocol, as they are installed, upload to a server that is killed. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import Uppy from '@uppy/core';
import Tus from '@uppy/tus';
import { Upload } from 'tus-js-client';
import { expect, it } from 'vitest';
import { freePort } from '../servers/free-port.ts';
import { openServer, type ServerProcess, startServer } from '../servers/tideline.ts';
import { sha256 } from '../uploads/blobs/contract.ts';
import { patterned } from '../uploads/fixtures.ts';

const content = patterned(96 * 1024 * 1024);
const retryDelays = Array.from({ length: 200 }, () => 500);
/** The parts of the file after whose last byte the server is killed. */
const placesOfDeath = [0.1, 0.5, 1];

/** A server that can be killed again and again. */
async function startMortalServer() {
  const environment = { PORT: String(await freePort()), DATA_DIR: await mkdtemp(join(tmpdir(), 'tideline-tus-')) };
  let server: ServerProcess = await startServer(environment);
  let restarting: Promise<void> = Promise.resolve();
  return {
    endpoint: `${server.url}/attachments/uploads`,
    /**
     * kill -9, and a start with the same port and folder. A client can report progress while a restart is under way:
     * the next one waits.
     */
    restart() {
      restarting = restarting.then(async () => {
        await server.kill();
        server = await startServer(environment);
      });
    },
    /** Checks the attachment of a finished upload. */
    async expectContent(upload: string | null | undefined) {
      await restarting;
      const response = await fetch(upload ?? '');
      const attachment: { readonly id: string } = JSON.parse(await response.text());
      expect(attachment).toMatchObject({ filename: 'film.mp4', size: content.length, sha256: sha256(content) });
      const download = await fetch(`${server.url}/attachments/${attachment.id}`);
      expect(sha256(new Uint8Array(await download.arrayBuffer()))).toBe(sha256(content));
    },
    async [Symbol.asyncDispose]() {
      await restarting;
      await server[Symbol.asyncDispose]();
      await rm(environment.DATA_DIR, { recursive: true, force: true });
    },
  };
}

it('tus-js-client resumes an upload after kill -9 of the server, at its beginning, its middle and its end', async () => {
  await using server = await startMortalServer();
  const deaths = [...placesOfDeath];
  const offsets: number[] = [];
  const upload = await new Promise<Upload>((resolve, reject) => {
    const upload: Upload = new Upload(Buffer.from(content), {
      endpoint: server.endpoint,
      metadata: { filename: 'film.mp4', filetype: 'video/mp4' },
      retryDelays,
      onBeforeRequest(request) {
        if (request.getMethod() === 'PATCH') offsets.push(Number(request.getHeader('Upload-Offset')));
      },
      onProgress(sent, total) {
        const [next] = deaths;
        if (next === undefined || sent < next * (total ?? 0)) return;
        deaths.shift();
        server.restart();
      },
      onError: reject,
      onSuccess: () => resolve(upload),
    });
    upload.start();
  });

  expect(deaths).toEqual([]);
  expect(offsets.filter((offset) => offset > 0).length).toBeGreaterThan(0);
  await server.expectContent(upload.url);
}, 180_000);

// Uppy leaves the resuming to tus-js-client.
it('Uppy uploads a file with its name and type', async () => {
  await using server = await openServer();
  const uppy = new Uppy().use(Tus, { endpoint: `${server.url}/attachments/uploads` });
  const data = Buffer.from('Buy milk');
  // Its types ask for what browsers have. In Node, tus-js-client takes a Buffer.
  Reflect.apply(uppy.addFile, uppy, [{ name: 'list.txt', type: 'text/plain', data }]);

  const { successful = [] } = (await uppy.upload()) ?? {};

  const attachment = await (await fetch(successful[0]?.uploadURL ?? '')).json();
  expect(attachment).toMatchObject({ filename: 'list.txt', contentType: 'text/plain', sha256: sha256(data) });
});

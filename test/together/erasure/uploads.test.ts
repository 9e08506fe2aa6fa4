/** Uploads of a file that is erased meanwhile. */
import { expect, it } from 'vitest';
import { openServer } from '../../servers/tideline.ts';
import { tracesOf } from '../../servers/traces.ts';
import { admin, environment, eraseAda, reaches, run, system } from './site.ts';

it('deletes the half of a renewal that it has, and takes the file again only as a new one', async () => {
  await using site = await openServer(environment, system);
  const uploads = `${site.url}/attachments/uploads`;
  const tus = { ...admin, 'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream' };
  const read = async (url: string | URL) => JSON.parse(await (await fetch(url, { headers: admin })).text());
  async function begin(body: string, metadata = {}) {
    const pairs = Object.entries(metadata).map(([key, value]) => `${key} ${btoa(String(value))}`);
    const headers = { ...tus, 'upload-length': '12', 'upload-metadata': pairs.join() };
    const answer = await fetch(uploads, { method: 'POST', headers, body });
    return { status: answer.status, url: new URL(answer.headers.get('location') ?? '', uploads) };
  }
  const { id: attachment } = await read((await begin('Lovelace Ada')).url);
  await run(site, `mutation { upsertUser(user: { _id: "ada", photo: "${attachment}" }) { __typename } }`);
  const half = await begin('Lovelace', { attachment, lastErasure: 0 });

  await run(site, eraseAda);
  await reaches(site, 'DONE');

  await expect.poll(() => tracesOf(['Lovelace'], { folders: [site.dataFolder] })).toEqual([]);
  const rest = await fetch(half.url, { method: 'PATCH', headers: { ...tus, 'upload-offset': '8' }, body: ' Ada' });
  const retry = await begin('Lovelace Ada', { attachment, lastErasure: 0 });
  const anew = await begin('Lovelace Ada', { attachment, ...(await read(`${uploads}/${attachment}`)) });
  expect([half, rest, retry, anew].map(({ status }) => status)).toEqual([201, 404, 410, 201]);
});

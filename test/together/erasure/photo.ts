/** The photo of the user who gets erased. */
import type { EmbeddedServer } from '../../servers/tideline.ts';
import { admin, idsAt, run } from './site.ts';

/** @param attachment makes it a device's old copy */
export function upload({ url }: EmbeddedServer, attachment?: string) {
  const headers = {
    ...{ ...admin, 'tus-resumable': '1.0.0', 'content-type': 'application/offset+octet-stream', 'upload-length': '8' },
    ...(attachment && { 'upload-metadata': `attachment ${btoa(attachment)},lastErasure ${btoa('0')}` }),
  };
  return fetch(`${url}/attachments/uploads`, { method: 'POST', headers, body: 'Lovelace' });
}

export async function addPhoto(site: EmbeddedServer) {
  await upload(site);
  const [photo] = idsAt(site, '__attachments');
  await run(site, `mutation { upsertUser(user: { _id: "ada", photo: "${photo}" }) { __typename } }`);
  return photo;
}

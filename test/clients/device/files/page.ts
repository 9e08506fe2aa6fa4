/** A page that shows the photos of a job with `useFile`. Its address has `url`, `token` and `job`. */
import { createElement, StrictMode, useEffect, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { type Client, createClient, indexedDbStorage } from '../../../../clients/client/client.ts';
import { useFile } from '../../../../clients/react/react.ts';

const { url = '', token, job } = Object.fromEntries(new URLSearchParams(location.search));
const client = createClient({
  url,
  accessToken: () => token,
  storage: indexedDbStorage('photos'),
  sync: [{ collection: 'photos' }],
  waitFor: 'device',
});

function Photo({ id }: { id: string }) {
  const { url, state, error } = useFile(client, id, { width: 100 });
  return createElement('img', { src: url, alt: error?.code ?? state });
}

function Photos() {
  const [ids, setIds] = useState<readonly string[]>([]);
  const query = '{ photos { nodes { image { id } } } }';
  const idsIn = (data: unknown) => Object(data).photos?.nodes.map((photo: unknown) => Object(photo).image.id) ?? [];
  useEffect(() => client.watch(query, {}, ({ data }) => setIds(idsIn(data))), []);
  return ids.map((id) => createElement(Photo, { id, key: id }));
}

async function attach(blob: Blob): Promise<string> {
  const { id } = await client.files.add(blob);
  const mutation = 'mutation ($job: ID!, $id: ID!) { upsertPhoto(photo: { job: $job, image: $id }) { __typename } }';
  await client.execute(mutation, { job, id });
  return id;
}

function takePhoto(): Promise<Blob> {
  const canvas = new OffscreenCanvas(800, 400);
  canvas.getContext('2d')?.fillRect(0, 0, 400, 400);
  return canvas.convertToBlob({ type: 'image/jpeg' });
}

export interface App {
  readonly client: Client;
  readonly attach: typeof attach;
  readonly takePhoto: typeof takePhoto;
  unmount(): void;
}

const root = createRoot(document.body.appendChild(document.createElement('main')));
Object.assign(globalThis, { app: { client, attach, takePhoto, unmount: () => root.unmount() } satisfies App });
root.render(createElement(StrictMode, null, createElement(Photos)));

/** The page of bench/device/photos.ts. */
import { createClient, indexedDbStorage } from '../../../../clients/client/client.ts';

const { url = '', token } = Object.fromEntries(new URLSearchParams(location.search));
const client = createClient({
  url,
  accessToken: () => token,
  storage: indexedDbStorage('photos'),
  sync: [{ collection: 'jobs' }, { collection: 'photos' }],
  waitFor: 'device',
});

const addPhoto = 'mutation ($id: ID!) { upsertPhoto(photo: { job: "job", image: $id }) { __typename } }';

/** Noise, so that nothing on the way can compress it. */
async function takePhoto(size: number): Promise<void> {
  const bytes = new Uint8Array(size);
  for (let start = 0; start < size; start += 65_536) crypto.getRandomValues(bytes.subarray(start, start + 65_536));
  bytes.set([0xff, 0xd8, 0xff, 0xe0]);
  const { id } = await client.files.add(new Blob([bytes], { type: 'image/jpeg' }), { filename: 'photo.jpg' });
  const { errors } = await client.execute(addPhoto, { id });
  if (errors) throw new Error(errors[0]?.message);
}

Object.assign(globalThis, { client, takePhoto });

/** A page with a file input, which shows the feed's pictures in plain `<img>` elements. */
import { type Client, createClient, indexedDbStorage } from '../../../../clients/client/early.ts';
import { createPost, feed, resolvers } from './resolvers.ts';

const { url = '', token } = Object.fromEntries(new URLSearchParams(location.search));
const client = createClient({
  url,
  accessToken: () => token,
  storage: indexedDbStorage('blog'),
  autoSync: true,
  resolvers,
});

const input = document.body.appendChild(Object.assign(document.createElement('input'), { type: 'file' }));
input.addEventListener('change', () => {
  const image = input.files?.[0];
  void client.execute(createPost, { input: { title: image?.name, image, extras: input.files } });
});

const list = document.body.appendChild(document.createElement('main'));
client.watch(feed, {}, ({ data }) => {
  const posts: { image: string }[] = Object(data).feed ?? [];
  list.replaceChildren(...posts.map(({ image }) => Object.assign(new Image(), { src: image })));
});

export interface App {
  readonly client: Client;
}

Object.assign(globalThis, { app: { client } satisfies App });

/** A page with a device client. It asks the address in its parameter `remote` for calls, and posts their outcomes. */
import { type Client, createClient, indexedDbStorage } from '../../../clients/client/client.ts';

let client: Client;
const uncaught: string[] = [];
addEventListener('error', ({ message }) => uncaught.push(message));
addEventListener('unhandledrejection', ({ reason }) => uncaught.push(String(reason)));

async function hashOf(blob: Blob): Promise<string> {
  const hash = await crypto.subtle.digest('SHA-256', await blob.arrayBuffer());
  return Array.from(new Uint8Array(hash), (byte) => byte.toString(16).padStart(2, '0')).join('');
}

const actions = {
  open(url: string, token: string) {
    client = createClient({
      url,
      accessToken: () => token,
      storage: indexedDbStorage('cards'),
      sync: [{ collection: 'cards' }],
    });
  },
  synced: () => client.synced(),
  status: () => client.status.get(),
  execute: (document: string, variables: Record<string, unknown> = {}) => client.execute(document, variables),
  hashOfFile: async (id: string) => await hashOf(await client.files.get(id)),

  /** Adds 800 by 400 pixels of noise, which take several chunks. */
  async takePhoto() {
    const image = new ImageData(800, 400);
    image.data.set(image.data.map(() => Math.random() * 256));
    const canvas = new OffscreenCanvas(image.width, image.height);
    canvas.getContext('2d')?.putImageData(image, 0, 0);
    const blob = await canvas.convertToBlob();
    const { id } = await client.files.add(blob);
    return { id, sha256: await hashOf(blob) };
  },

  async sizeOfThumbnail(id: string, width: number) {
    const bitmap = await createImageBitmap(await client.files.get(id, { width }));
    return [bitmap.width, bitmap.height];
  },

  /** The first request of the next page ends this call. */
  reload: () => new Promise<void>(() => location.reload()),

  spin(): void {
    for (;;) performance.now();
  },
};

export type Actions = typeof actions;

export interface Call {
  readonly name: keyof Actions;
  readonly args: readonly unknown[];
}

export interface Outcome {
  readonly value?: unknown;
  /** Of the call, and what nothing in the page has caught since the last call. */
  readonly errors: readonly string[];
}

async function run({ name, args }: Call): Promise<Outcome> {
  try {
    const value = await Reflect.apply(actions[name], undefined, args);
    return { value, errors: uncaught.splice(0) };
  } catch (error) {
    return { errors: [String(error)] };
  }
}

async function obey(remote: string): Promise<never> {
  let outcome: Outcome = { errors: [] };
  for (;;) {
    const response = await fetch(remote, { method: 'POST', body: JSON.stringify(outcome) });
    outcome = await run(await response.json());
  }
}

void obey(new URLSearchParams(location.search).get('remote') ?? '');

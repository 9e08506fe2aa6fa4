/** The blog of collections.ts in the World, with the devices of its users. */
import { resolveObjectURL } from 'node:buffer';
import type { Client, ClientOptions, Result } from '../../../../clients/client/api/types.ts';
import { attachmentIdsIn } from '../../../../uploads/records/attachments.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { Sessions } from '../../../together/cookies/app.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import collections from './collections.ts';
import { feed, resolvers } from './resolvers.ts';

/** A file that begins as a PNG does, and then has this text. */
export const pictureOf = (text: string) =>
  new File([Buffer.from('89504e470d0a1a0a0000000d4948445200000001', 'hex'), text], `${text}.png`, {
    type: 'image/png',
  });

/** The text of the picture behind an object URL. Any other URL gives its kind. */
export async function shownBy(url: unknown): Promise<string | null> {
  if (typeof url !== 'string') return null;
  if (url.startsWith('data:image/gif')) return 'blank';
  if (!url.startsWith('blob:')) return /^https?:.*\/attachments\/.*access=/.test(url) ? 'signed URL' : url;
  return (await resolveObjectURL(url)?.slice(20).text()) ?? 'revoked';
}

export const urlsIn = (result: Result | undefined): unknown[] =>
  Object(result?.data).feed?.map(({ image, banner }: Record<string, unknown>) => image ?? banner) ?? [];

export const picturesIn = (result: Result | undefined) => Promise.all(urlsIn(result).map(shownBy));

export function watchFeed(client: Client, query = feed) {
  const results: Result[] = [];
  const stop = client.watch(query, {}, (result) => results.push(result));
  return { results, stop, pictures: () => picturesIn(results.at(-1)) };
}

export async function openBlog() {
  const world = World.present;
  const settings = { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret };
  const sessions = new Sessions();
  const site = await world.openSite({ collections, settings, authenticate: sessions.authenticate, replicas: 2 });
  const server = site.at(0);
  async function deviceOf(name: string, options: Partial<ClientOptions> = {}) {
    const token = await tokenOf({ sub: name });
    const device = await world.openDevice({ name, token, server: world.openProxy(site.replicas, {}) });
    if ('accessToken' in options) device.cookie = sessions.signIn(name);
    const open = (more: Partial<ClientOptions> = {}) =>
      device.openTab({ autoSync: true, resolvers, ...options, ...more });
    const tab = open();
    await (options.sync ? tab.client.synced() : tab.client.preload(feed));
    return { device, open, tab, client: tab.client };
  }
  /** Each stored post as its title, and the number of its files. */
  async function posts(): Promise<string[]> {
    const data = await asAdmin(server, '{ documents(collection: "posts") { nodes { value } } }');
    const values: { title: string }[] = Object(data).documents.nodes.map((node: object) => Reflect.get(node, 'value'));
    return values.map((value) => `${value.title} ${attachmentIdsIn(JSON.stringify(value)).length}`).sort();
  }
  return { world, server, deviceOf, posts };
}

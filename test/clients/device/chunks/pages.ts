/** Pages of `tideline/client/early` whose optional chunks come from a web server that a test controls. */
import type { ClientOptions } from '../../../../clients/client/api/types.ts';
import type { ChunkName } from '../../../../clients/client/chunks/optional-chunks.ts';
import type { FieldDefinitions } from '../../../../definitions/definitions.ts';
import { collection, defineCollections, signedIn, string } from '../../../../definitions/language.ts';
import { adminSecret, jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import type { ClientBundle } from '../../../world/device.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import type { World } from '../../../world/world.ts';
import { upsert } from '../../adapters/members.ts';

const gated: ClientBundle = await bundle('./clients/client/early.ts', [
  'chunks/optional-chunks.ts',
  'fetches[name]',
  '() => download(name).then(fetches[name])',
]);

const access = { read: signedIn, create: signedIn, update: signedIn, remove: signedIn };

export const notesWith = (
  fields: FieldDefinitions = {},
  options: { readonly search?: readonly ['title'] } = {},
  site: { readonly typeDefs?: string } = {},
) => defineCollections({ notes: collection('Note', { title: string(), ...fields }, { access, ...options }) }, site);

export const titles = '{ notes { nodes { title } } }';

/** The browser caches each chunk that it has downloaded. */
export async function openApp(world: World, collections = notesWith(), moreGlobals: object = {}) {
  const site = await world.openSite({ collections, settings: { JWT_SECRET: jwtSecret, ADMIN_SECRET: adminSecret } });
  const server = site.at(0);
  await upsert(server, 'notes', { _id: 'one', title: 'green tea' });
  const device = await world.openDevice({ name: 'ann', token: await tokenOf({ sub: 'ann' }), server });
  const cached = new Set<ChunkName>();
  const downloads: { state: 'served' | 'late' | 'missing' } = { state: 'served' };
  const download = async (name: ChunkName) => {
    if (cached.has(name)) return await world.pass(20);
    await world.until(() => downloads.state !== 'late');
    if (downloads.state === 'missing') throw new TypeError('Failed to fetch');
    cached.add(name);
  };
  const openTab = (options: Partial<ClientOptions> = {}) =>
    device.openTab({ autoSync: true, ...options }, (globals) => gated({ ...globals, ...moreGlobals, download }));
  return {
    site,
    server,
    device,
    cached,
    downloads,
    openTab,
    /** Opens a tab that keeps the notes, and has synced. */
    async openSynced(options?: Partial<ClientOptions>) {
      const tab = openTab(options);
      await tab.client.execute(titles);
      await tab.client.synced();
      return tab;
    },
    goOffline() {
      device.goOffline();
      downloads.state = 'missing';
    },
    goOnline() {
      device.goOnline();
      downloads.state = 'served';
    },
  };
}

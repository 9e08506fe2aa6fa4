/** What `tideline check` says about the scopes of spokes, at a real hub. */
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { afterAll, afterEach, beforeAll, expect, it, vi } from 'vitest';
import { command } from '../../cli/commands/check.ts';
import { temporaryFolder } from '../replica/replicas.ts';
import { closed } from '../server/sites/watched.ts';
import { type HubSite, openHub, shopDefinitions } from '../servers/sites.ts';
import { runCommand } from './start-script.ts';

let hub: HubSite;
beforeAll(async () => {
  hub = await openHub({ environment: closed });
});
afterAll(() => hub[Symbol.asyncDispose]());
afterEach(() => vi.unstubAllEnvs());

async function check(from: string, to: string, { url }: { readonly url: string } = hub) {
  await using folder = await temporaryFolder();
  const path = join(folder.path, 'collections.ts');
  await writeFile(path, (await readFile(shopDefinitions, 'utf8')).replace(from, to));
  vi.stubEnv('COLLECTIONS', path);
  vi.stubEnv('ADMIN_SECRET', closed.ADMIN_SECRET);
  return await runCommand(command, '--url', `${url}/graphql`);
}

const ofStore = "store: { eq: claim('store') }";

it.each([
  ['no change', '', '', 0, /^The schema stays as it is/],
  [
    'a new collection',
    'shop: {',
    'shop: { notes: { write: true },',
    0,
    /^Wider access.*\n {2}spokes.shop.notes is newly shared.\n.*hub first.*--adopt/,
  ],
  [
    'a removed collection',
    'menu: { write: true },',
    '',
    1,
    /spokes.region.menu is not shared any more.\n.*\n.*tideline refused apply/,
  ],
  [
    'a withdrawn right',
    'menu: { write',
    'menu: { read',
    1,
    /spokes.region.menu becomes read-only.\n.*\n.*tideline refused apply/,
  ],
  ['a new right', 'menu: { read', 'menu: { write', 0, /spokes.shop.menu becomes writable/],
  [
    'a narrower filter',
    ofStore,
    `${ofStore}, item: { eq: 'tea' }`,
    1,
    /spokes.shop.orders has .*item = 'tea'.*\n.*Spokes drop/,
  ],
  [
    'a wider filter',
    `where: { ${ofStore} },`,
    '',
    0,
    /^Wider access.*\n {2}spokes.shop.orders has all documents, and had .*store = /,
  ],
  ['another claim', "claim('store')", "claim('shop')", 1, /spokes.shop needs the claim shop.*Wider access/s],
  ['a renamed kind', 'region:', 'area:', 1, /spokes.region is not defined any more.*spokes.area is new/s],
])('check judges %s', async (_, from, to, code, said) => {
  expect(await check(from, to)).toEqual({ code, stdout: expect.stringMatching(said), stderr: '' });
});

it('check at a spoke says that the hub comes first', async () => {
  await using spoke = await hub.openSpoke('store-7');

  expect((await check('shop: {', 'shop: { notes: { write: true },', spoke)).stdout).toMatch(
    /^Warning: .* the hub first/,
  );
});

it('only the admin reads the scopes', async () => {
  const { errors } = await hub.ask('{ replica { sharedCollections { kind } } }');

  expect(errors).toMatchObject([{ extensions: { code: expect.stringMatching(/FORBIDDEN|UNAUTHENTICATED/) } }]);
});

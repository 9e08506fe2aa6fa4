/** The tideline.config.ts of docs/guide/one-server.md, in a server process. */
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { appFolder } from '../server/app/app-folder.ts';
import { startServer } from '../servers/tideline.ts';
import { blocksOf } from './pages.ts';

it("the page's route answers with the address that the proxy has seen, beside the built page", async () => {
  const folder = await appFolder({
    'collections.ts': 'export default {};',
    'tideline.config.ts': blocksOf('docs/guide/one-server.md')[0]?.text ?? '',
    'dist/index.html': 'the page',
  });
  const settings = { COLLECTIONS: join(folder, 'collections.ts'), PUBLIC_DIR: join(folder, 'dist'), TRUST_PROXY: '1' };
  await using server = await startServer({ ...settings, ACCESS: 'open' });

  const answer = await fetch(`${server.url}/api/address`, { headers: { 'x-forwarded-for': 'forged, 192.0.2.7' } });

  expect(await answer.json()).toEqual({ address: '192.0.2.7' });
  expect(await (await fetch(`${server.url}/teams/7`)).text()).toBe('the page');
});

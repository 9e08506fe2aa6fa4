/** An upgrade opens no document that was closed, although a missing value begins to read its field's default. */
import { describe, expect, it } from 'vitest';
import { allowLoggedError } from '../servers/failure-guard.ts';
import { startRedis } from '../servers/redis.ts';
import { openServer } from '../servers/tideline.ts';
import { audience, first, newSite, settingsOf, showsDiary, store } from '../together/upgrades/posts.ts';
import { readSite, releases, sitesOf } from './fixtures.ts';
import { openSite } from './open-site.ts';

allowLoggedError('This start could widen access');

describe.each(releases())('a site that %s stored without nonNull', (release) => {
  const definitions = `import * as t from 'tideline';
    const access = { read: t.anyone({ audience: { eq: 'ALL' } }) };
    export default t.defineCollections({ things: t.collection('Thing', { ${audience} }, { access }) });`;

  it.each(sitesOf(release).filter((name) => /^(embedded|redis|replica|backup)$/.test(name)))(
    'does not start while a default would open its documents: %s',
    async (name) => {
      await using ownRedis = await startRedis({ appendOnly: false });
      await using stored = await openSite(release, { ...readSite(release, name), definitions }, ownRedis);

      await expect(stored.serve()).rejects.toThrow(/things\.audience has no value in \d+ documents/);
    },
  );
});

describe('a start without a question', () => {
  it('follows a deploy at a new site', async () => {
    const site = newSite();
    {
      await using server = await openServer(await settingsOf(site, first));
      await store(server, { _id: 'diary', author: 'ada' });
    }

    expect(await showsDiary(site)).toBe(true);
  });
});

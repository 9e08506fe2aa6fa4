/** A restored hub cannot know which numbers it gave after its backup, until a spoke returns their documents. */
import { expect, it } from 'vitest';
import { logLimits } from '../../../../common/limits/log.ts';
import { allowLoggedError } from '../../../servers/failure-guard.ts';
import type { Site } from '../../../world/site.ts';
import { World } from '../../../world/world.ts';
import { asAdmin } from '../../adapters/members.ts';
import { create, forum, memberToken, numbersAt, resolvers, settings } from './forum.ts';

it('if a restored hub gives a number that an absent spoke has used, both topics stay, and it lists them', async () => {
  allowLoggedError('the hub lacks writes that this spoke has received from it');
  await using world = await World.open();
  const hub = await world.openSite({ collections: forum(4), settings });
  const spoke = await hub.openSpoke('north', { kind: 'branch' });
  await world.settled();
  const backup = await hub.backup();
  async function post(user: string, site: Site) {
    const device = await world.openDevice({ name: user, server: site.at(0), token: await memberToken(user) });
    const { client } = device.openTab({ sync: [{ collection: 'topics' }], resolvers });
    await client.synced();
    await create(client, `of ${user}`);
    await client.synced();
    device.goOffline();
  }
  await post('ann', spoke);
  await world.settled();
  spoke.line.cut();

  await hub.restore(backup);
  await post('bob', hub);
  spoke.line.heal();
  await world.pass(2 * logLimits.contextMilliseconds);

  expect(await numbersAt(hub.at(0))).toEqual({ 'of ann': 1, 'of bob': 1 });
  expect(await asAdmin(hub.at(0), '{ replica { duplicates { collection fields ids } } }')).toEqual({
    replica: {
      duplicates: [{ collection: 'topics', fields: ['number'], ids: [expect.any(String), expect.any(String)] }],
    },
  });
});

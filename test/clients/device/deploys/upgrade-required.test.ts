/** Today's client at a server that has moved on by two protocols. */
import { beforeEach, describe, expect, it } from 'vitest';
import { presentProtocol } from '../../../../common/protocol.ts';
import { anyone, attachment, collection, counter, defineCollections } from '../../../../definitions/language.ts';
import { jwtSecret, tokenOf } from '../../../server/identity/tokens.ts';
import { Sessions } from '../../../together/cookies/app.ts';
import type { ClientBundle } from '../../../world/device.ts';
import type { ProxyBehaviour } from '../../../world/network/proxy.ts';
import { bundle } from '../../../world/platform/bundles.ts';
import { openWorld, pass, settled } from '../../../world/present.ts';
import { World } from '../../../world/world.ts';

const outdated: ClientBundle = await bundle('./clients/client/client.ts', [
  'common/protocol.ts',
  `presentProtocol = ${presentProtocol}`,
  `presentProtocol = ${presentProtocol - 2}`,
]);

beforeEach(openWorld);

const access = { read: anyone, create: anyone, update: anyone };
const polls = collection('Poll', { votes: counter(), image: attachment() }, { access });
const vote = 'mutation { updatePoll(id: "p", increment: { votes: 1 }) { __typename } }';
const votes = '{ poll(id: "p") { votes } }';
const required = { code: 'UPGRADE_REQUIRED' };

describe.each<[string, ProxyBehaviour, boolean]>([
  ['over WebSockets', {}, false],
  ['with a cookie, and without WebSockets', { upgrades: 'refuse' }, true],
])('an outdated client %s', (_, behaviour, hasCookie) => {
  async function openPoll() {
    const world = World.present;
    const sessions = new Sessions();
    // The plugin lets the server review each refused write.
    const collections = defineCollections({ polls }, { plugins: [{ onExecute() {} }] });
    const site = await world.openSite({
      collections,
      authenticate: sessions.authenticate,
      settings: { JWT_SECRET: jwtSecret },
    });
    const server = site.at(0);
    await server.run('mutation { createPoll(poll: { _id: "p" }) { __typename } }');
    const device = await world.openDevice({ name: 'ann', server: world.openProxy(site.replicas, behaviour) });
    if (hasCookie) device.cookie = sessions.signIn('ann');
    else device.token = await tokenOf({ sub: 'ann', exp: Math.floor(Date.now() / 1_000) + 30 * 24 * 3_600 });
    const openTab = (load?: ClientBundle) =>
      device.openTab({ ...(hasCookie && { accessToken: undefined }), sync: [{ collection: 'polls' }] }, load);
    return { server, device, openTab };
  }

  it('says so at once, with or without stored rows', async () => {
    const { openTab } = await openPoll();
    for (const _ of ['empty', 'stored']) {
      const tab = openTab(outdated);
      await pass(2_000);
      expect(tab.client.status.get().error).toMatchObject(required);
      await tab.close();
      const present = openTab();
      await present.client.synced();
      await present.close();
    }
  });

  it('shows its rows and keeps its writes for days, and they arrive once each after a reload', async () => {
    const { server, device, openTab } = await openPoll();
    const first = openTab();
    await first.client.synced();
    await first.close();
    const tab = openTab(outdated);
    const { id } = await tab.client.files.add(new Blob(['a photo']));
    for (const text of [vote, vote, `mutation { updatePoll(id: "p", set: { image: "${id}" }) { __typename } }`])
      expect((await tab.client.execute(text)).errors).toBeUndefined();
    await pass(300_000);
    for (const { clock } of [server, device]) clock.jump(3 * 24 * 3_600_000);
    await pass(60_000);

    expect(tab.client.status.get()).toMatchObject({ error: required, waiting: 3, refused: [] });
    expect((await tab.client.execute(votes)).data).toEqual({ poll: { votes: 2 } });
    expect(await server.run(votes)).toEqual({ poll: { votes: 0 } });

    tab.leave();
    const { client } = openTab();
    await client.synced();
    await settled();

    expect(client.status.get()).toMatchObject({ error: undefined, waiting: 0, refused: [] });
    expect(await server.run('{ poll(id: "p") { votes image { size } } }')).toEqual({
      poll: { votes: 2, image: { size: 7 } },
    });
  });
});

/** Uploads behind a proxy whose routes or limits are wrong for a while. */
import type { IncomingMessage } from 'node:http';
import { describe, expect, it } from 'vitest';
import { World } from '../../../world/world.ts';
import { app, hashOf, imagesAt, photoOf, snap } from './crew.ts';
import { openScene, uploadedBy } from './scene.ts';

const isFile = ({ url = '' }: IncomingMessage) => url.startsWith('/attachments');

const blockedParts = {
  'all of /attachments': isFile,
  'paths of two segments, which /attachments/:id misses': ({ url = '' }: IncomingMessage) =>
    url.startsWith('/attachments/uploads/'),
  'the pieces and HEAD': ({ method }: IncomingMessage) => method === 'PATCH' || method === 'HEAD',
};

describe.each([404, 405, 413, 403, 200, 302])('a proxy that answers %i with a page', (answer) => {
  it.each(Object.entries(blockedParts))('to %s makes an upload wait with its error', async (_, isBlocked) => {
    await using world = await World.open();
    const { server, proxy, client } = await openScene({
      firewall: { blocks: (_, request) => isBlocked(request), answer },
    });
    const blob = photoOf(50_000);
    const id = await snap(client, 'job', blob);
    await world.pass(2_000);
    const errors = new Set([client.status.get().error?.message]);
    client.status.subscribe(() => errors.add(client.status.get().error?.message));

    await world.pass(60_000);

    expect([...errors].filter((message) => !message?.includes(`/attachments answers ${answer}`))).toEqual([]);
    expect(proxy.counts.blocked).toBeLessThan(40);
    proxy.behaviour = {};
    await world.within(15_000, client.synced());
    expect(client.status.get()).toMatchObject({ refused: [], error: undefined });
    expect(await imagesAt(server, 'job')).toMatchObject([{ id, sha256: await hashOf(blob) }]);
  });
});

it("an upload keeps its offset through a proxy's 404", async () => {
  await using world = await World.open();
  const { proxy, device, client } = await openScene();
  device.line.limit(50_000);
  await snap(client, 'job', photoOf(800_000));
  await world.until(() => uploadedBy(client) > 300_000);

  proxy.behaviour = { firewall: { blocks: (_, request) => isFile(request), answer: 404 } };
  await world.pass(60_000);

  expect(uploadedBy(client)).toBeGreaterThan(300_000);
});

it('an upload backs off if its pieces never reach the replica that began it', async () => {
  await using world = await World.open();
  const { site, device, tab } = await openScene({}, { replicas: 2 });
  await tab.close();
  let beginnings = 0;
  const misrouted = (url: string, init: RequestInit) => {
    const { pathname, search } = new URL(url);
    if (pathname === '/attachments/uploads') beginnings += 1;
    const replica = site.at(pathname.startsWith('/attachments/uploads/') ? 1 : 0);
    return fetch(replica.url + pathname + search, init);
  };
  const { client } = device.openTab({ ...app, fetch: misrouted });

  await snap(client, 'job', photoOf(100));
  await world.pass(60_000);

  expect(beginnings).toBeLessThan(25);
  expect(client.status.get().error?.message).toContain('the server loses the upload');
});

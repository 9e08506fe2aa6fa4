/** Erasures at a hub, and what its spokes do. */
import { once } from 'node:events';
import { type AddressInfo, connect, createServer } from 'node:net';
import { pipeline } from 'node:stream';
import { expect, it, onTestFinished, vi } from 'vitest';
import { Pushing } from '../../../replica/sites/spoke/pushing.ts';
import { erasesHeader } from '../../../server/sites/hub-settings.ts';
import { startProxy } from '../../servers/proxy.ts';
import { openHub } from '../../servers/sites.ts';
import { tracesOf } from '../../servers/traces.ts';
import { admin, environment, eraseAda, idsAt, put, reaches, run, stored, system } from './site.ts';

const ada = { _id: 'ada', store: '7', name: 'Lovelace', email: 'countess@example.org' };

it('X9: reaches a spoke that the user has left, with its own collections and its backlog', async () => {
  await using hub = await openHub({ environment, system });
  await using spoke = await hub.openSpoke('store-7', { system });
  await put(spoke, {
    users: [ada, { _id: 'bob', store: '7' }],
    notes: [
      { about: 'ada', text: 'Ockham' },
      { _id: 'n', about: 'bob' },
    ],
  });
  await expect.poll(() => idsAt(hub, 'users')).toEqual(['ada', 'bob']);
  await put(hub, {
    users: [{ _id: 'ada', store: 'Horsley' }],
    notes: [
      { _id: 'n', about: 'ada' },
      { _id: 'Newstead', about: 'ada' },
    ],
  });
  await expect.poll(() => idsAt(spoke, 'users')).toEqual(['bob']);
  expect((await spoke.ask(eraseAda, {}, admin)).errors).toMatchObject([
    { message: expect.stringContaining('erase at the hub') },
  ]);

  await run(hub, eraseAda);
  await reaches(hub, 'DONE');

  expect(idsAt(spoke, 'notes')).toEqual(['n']);
  expect(await tracesOf(['Newstead'], { folders: [spoke.dataFolder] })).toEqual([]);
  const folders = [hub.dataFolder, spoke.dataFolder];
  expect(await tracesOf(['Lovelace', 'countess', 'Ockham', 'Horsley'], { folders })).toEqual([]);
});

it('X10, X13: names a spoke that is away, drops its late writes, and lets it use the id again', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada, { _id: 'taken', store: '8' }] });
  await using spoke = await hub.openSpoke('store-7', { system });
  spoke.link.cut();
  await run(hub, eraseAda);
  expect((await reaches(hub, 'WAITING')).pending).toMatchObject([{ place: 'spoke store-7' }]);
  await put(spoke, {
    users: [{ _id: 'ada', name: 'Augusta' }],
    messages: [{ author: 'ada', text: 'Bernoulli' }, { _id: 'own' }],
  });
  await put(spoke, {
    users: [{ _id: 'taken', store: '7', name: 'Somerville' }],
    messages: [{ author: 'ada', text: 'Jacquard' }],
  });

  spoke.link.heal();
  await reaches(hub, 'DONE');

  expect([hub, spoke].map((at) => [stored(at, 'users').ada, idsAt(at, 'messages')])).toEqual(
    Array(2).fill([undefined, ['own']]),
  );
  expect(JSON.stringify(stored(hub, '__refusedWrites'))).toContain('Somerville');
  const folders = [hub.dataFolder, spoke.dataFolder];
  expect(await tracesOf(['Lovelace', 'Augusta', 'Bernoulli', 'Jacquard'], { folders })).toEqual([]);
  await put(spoke, { users: [{ _id: 'ada', store: '7' }], messages: [{ _id: 'new', author: 'ada' }] });
  await expect.poll(() => [stored(hub, 'users').ada, idsAt(hub, 'messages')]).toEqual([{ store: '7' }, ['new', 'own']]);
});

/** A spoke behind it looks like a released one. */
async function linkWithoutHeader(hub: { readonly url: string }) {
  const door = createServer((socket) =>
    socket.once('data', (request) => {
      const onward = connect(Number(new URL(hub.url).port), '127.0.0.1');
      onward.write(String(request).replace(`${erasesHeader}: 1\r\n`, ''));
      pipeline(socket, onward, socket, () => {});
    }),
  );
  onTestFinished(() => void door.close());
  await once(door.listen(0, '127.0.0.1'), 'listening');
  return startProxy({ port: (door.address() as AddressInfo).port });
}

it('X16: drops an old edit that comes by a later connection than the new user', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada] });
  await using link = await linkWithoutHeader(hub);
  const HUB_URL = `http://127.0.0.1:${link.port}`;
  await using spoke = await hub.openSpoke('store-7', { system, environment: { HUB_URL } });
  link.cut();
  await run(hub, eraseAda);
  await reaches(hub, 'WAITING');
  await put(hub, { users: [{ _id: 'ada', store: '7' }], messages: [{ _id: 'hub' }] });
  await put(spoke, { users: [{ _id: 'ada', name: 'Augusta' }], messages: [{ _id: 'spoke' }] });

  const stalled = vi.spyOn(Pushing.prototype, 'run').mockResolvedValue();
  link.heal();
  await expect.poll(() => idsAt(spoke, 'messages')).toEqual(['hub', 'spoke']);
  link.cut();
  stalled.mockRestore();
  link.heal();

  await expect.poll(() => idsAt(hub, 'messages')).toEqual(['hub', 'spoke']);
  expect(stored(hub, 'users')).toEqual({ ada: { store: '7' } });
});

it('X10: serves a released spoke, names it, and tells its late writes from a new user', async () => {
  await using hub = await openHub({ environment, system });
  await put(hub, { users: [ada] });
  await using link = await linkWithoutHeader(hub);
  await using spoke = await hub.openSpoke('store-7', {
    system,
    environment: { HUB_URL: `http://127.0.0.1:${link.port}` },
  });
  await put(spoke, { messages: [{ _id: 'm', author: 'ada' }] });
  await expect.poll(() => idsAt(hub, 'messages')).toEqual(['m']);
  link.freeze();

  await run(hub, eraseAda);
  expect((await reaches(hub, 'WAITING')).pending).toMatchObject([{ remedy: expect.stringContaining('Upgrade') }]);
  await put(spoke, { users: [{ _id: 'ada', name: 'Augusta' }] });
  // An upsert of nothing but the id begins like a creation.
  for (const fields of [{}, { text: 'Babbage' }]) await put(spoke, { messages: [{ _id: 'm', ...fields }] });
  link.heal();
  await expect.poll(() => idsAt(spoke, 'users')).toEqual([]);
  for (const fields of [{ store: '7' }, { name: 'King' }]) await put(spoke, { users: [{ _id: 'ada', ...fields }] });

  await expect.poll(() => stored(hub, 'users')).toEqual({ ada: { store: '7', name: 'King' } });
  expect(idsAt(hub, 'messages')).toEqual([]);
  await expect.poll(() => idsAt(spoke, 'messages')).toEqual([]);
  await put(spoke, { messages: [{ _id: 'm' }] });
  await expect.poll(() => stored(hub, 'messages')).toEqual({ m: {} });
});

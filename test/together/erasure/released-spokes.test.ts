/** Erasures at a hub whose spoke is of a release without erasure. */
import { beforeEach, expect, it, vi } from 'vitest';
import { Pushing } from '../../../replica/sites/spoke/pushing.ts';
import { erasesHeader } from '../../../server/sites/hub-settings.ts';
import { openHub, withoutHeaders } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';
import { environment, eraseAda, idsAt, put, reportAt, run, stored } from './site.ts';

beforeEach(openWorld);

const ada = { _id: 'ada', store: '7', name: 'Lovelace', email: 'countess@example.org' };

it('X16: drops an old edit that comes by a later connection than the new user', async () => {
  const hub = await openHub({ settings: environment });
  await put(hub, { users: [ada] });
  const spoke = await hub.openSpoke('store-7', { to: [withoutHeaders(hub, erasesHeader)] });
  spoke.line.cut();
  await run(hub, eraseAda);
  await settled();
  expect(await reportAt(hub)).toMatchObject({ state: 'WAITING' });
  await put(hub, { users: [{ _id: 'ada', store: '7' }], messages: [{ _id: 'hub' }] });
  await put(spoke, { users: [{ _id: 'ada', name: 'Augusta' }], messages: [{ _id: 'spoke' }] });

  const stalled = vi.spyOn(Pushing.prototype, 'run').mockResolvedValue();
  spoke.line.heal();
  await settled();
  expect(idsAt(spoke, 'messages')).toEqual(['hub', 'spoke']);
  spoke.line.cut();
  stalled.mockRestore();
  spoke.line.heal();

  await settled();
  expect(idsAt(hub, 'messages')).toEqual(['hub', 'spoke']);
  expect(stored(hub, 'users')).toEqual({ ada: { store: '7' } });
});

it('X10: serves a released spoke, names it, and tells its late writes from a new user', async () => {
  const hub = await openHub({ settings: environment });
  await put(hub, { users: [ada] });
  const spoke = await hub.openSpoke('store-7', { to: [withoutHeaders(hub, erasesHeader)] });
  await put(spoke, { messages: [{ _id: 'm', author: 'ada' }] });
  await settled();
  expect(idsAt(hub, 'messages')).toEqual(['m']);
  spoke.line.freeze();

  await run(hub, eraseAda);
  await settled();
  expect(await reportAt(hub)).toMatchObject({
    state: 'WAITING',
    pending: [{ remedy: expect.stringContaining('Upgrade') }],
  });
  await put(spoke, { users: [{ _id: 'ada', name: 'Augusta' }] });
  // An upsert of nothing but the id begins like a creation.
  for (const fields of [{}, { text: 'Babbage' }]) await put(spoke, { messages: [{ _id: 'm', ...fields }] });
  spoke.line.heal();
  await settled();
  expect(idsAt(spoke, 'users')).toEqual([]);
  for (const fields of [{ store: '7' }, { name: 'King' }]) await put(spoke, { users: [{ _id: 'ada', ...fields }] });

  await settled();
  expect(stored(hub, 'users')).toEqual({ ada: { store: '7', name: 'King' } });
  expect(idsAt(hub, 'messages')).toEqual([]);
  await settled();
  expect(idsAt(spoke, 'messages')).toEqual([]);
  await put(spoke, { messages: [{ _id: 'm' }] });
  await settled();
  expect(stored(hub, 'messages')).toEqual({ m: {} });
});

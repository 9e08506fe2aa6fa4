import { join } from 'node:path';
import { beforeEach, expect, it, onTestFinished, vi } from 'vitest';
import { asAdmin, closedSite, upsert } from '../../clients/adapters/members.ts';
import { openHub } from '../../world/hub.ts';
import { openWorld, settled } from '../../world/present.ts';

beforeEach(openWorld);

it('a backfill at the hub reaches sinks and spokes, and loses to the edit of a spoke that was away', async () => {
  const hub = await openHub({
    settings: { ...closedSite, COLLECTIONS: join(import.meta.dirname, 'linked.ts') },
  });
  const spoke = await hub.openSpoke('shop-1');
  for (const _id of ['edited', 'filled twice', 'untouched']) await upsert(hub, 'notes', { _id, title: _id });
  await settled();
  vi.stubEnv('MIGRATE', '1');
  onTestFinished(() => void vi.unstubAllEnvs());

  spoke.line.cut();
  await upsert(spoke, 'notes', { _id: 'edited', state: 'done' });
  await upsert(spoke, 'notes', { _id: 'filled twice', text: 'new' });
  await asAdmin(
    hub,
    'mutation { migrateDocuments(collection: "notes", ids: ["edited", "filled twice", "untouched"]) { _id } }',
  );
  spoke.line.heal();

  const nodes = ['done', 'open', 'open'].map((state) => ({ state, conflicts: [] }));
  await settled();
  for (const site of [hub, spoke])
    expect(await asAdmin(site, '{ notes { nodes { state conflicts { path } } } }')).toEqual({ notes: { nodes } });
  expect(await asAdmin(hub, '{ state(id: "untouched") { state } }')).toEqual({ state: { state: 'open' } });
});

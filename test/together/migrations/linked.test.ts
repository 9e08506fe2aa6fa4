import { join } from 'node:path';
import { expect, it, onTestFinished, vi } from 'vitest';
import { asAdmin, closedSite, upsert } from '../../clients/adapters/members.ts';
import { openHub } from '../../servers/sites.ts';

it('a backfill at the hub reaches sinks and spokes, and loses to the edit of a spoke that was away', async () => {
  await using hub = await openHub({
    environment: { ...closedSite, COLLECTIONS: join(import.meta.dirname, 'linked.ts') },
  });
  await using spoke = await hub.openSpoke('shop-1');
  const settle = async () => {
    spoke.link.heal();
    await hub.tideline.replica.waitFor(spoke.tideline.replica.token, 60_000);
    await spoke.tideline.replica.waitFor(hub.tideline.replica.token, 60_000);
  };
  for (const _id of ['edited', 'filled twice', 'untouched']) await upsert(hub, 'notes', { _id, title: _id });
  await settle();
  vi.stubEnv('MIGRATE', '1');
  onTestFinished(() => void vi.unstubAllEnvs());

  spoke.link.cut();
  await upsert(spoke, 'notes', { _id: 'edited', state: 'done' });
  await upsert(spoke, 'notes', { _id: 'filled twice', text: 'new' });
  await asAdmin(
    hub,
    'mutation { migrateDocuments(collection: "notes", ids: ["edited", "filled twice", "untouched"]) { _id } }',
  );
  await settle();

  const nodes = ['done', 'open', 'open'].map((state) => ({ state, conflicts: [] }));
  for (const site of [hub, spoke])
    await expect
      .poll(() => asAdmin(site, '{ notes { nodes { state conflicts { path } } } }'))
      .toEqual({ notes: { nodes } });
  await expect.poll(() => asAdmin(hub, '{ state(id: "untouched") { state } }')).toEqual({ state: { state: 'open' } });
});

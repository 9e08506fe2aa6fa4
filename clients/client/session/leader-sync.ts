/** What only the leading tab does for the sync. It needs the sync's code, so it is in the second chunk too. */
import { syncLimits } from '../../../common/limits/devices.ts';
import type { SyncReader } from '../../sync/sync-reader.ts';
import type { OpenReader } from '../rows/open-reader.ts';
import { nameOf } from '../rows/scopes.ts';
import type { LeaderSync, SyncRole } from './sync-role.ts';

export const leaderSyncOf = (role: SyncRole, openReader: OpenReader): LeaderSync => ({
  open: () => newReader(role, openReader),
  followScopes: (reader) => followScopes(role, reader),
});

function followScopes({ scopes, options }: SyncRole, reader: SyncReader): void {
  const { autoSync, store } = options;
  // If the list of added scopes could not be read, the device must not drop their rows.
  if (!scopes.isLoaded) for (const scope of store.copy.scopes) if (!scope.isDerived) scopes.assume(nameOf(scope));
  const { names, sizes } = scopes;
  const room = Math.max(0, syncLimits.scopes - names.length);
  reader.follow([...names, ...(autoSync?.derived?.names.slice(0, room) ?? [])], sizes);
}

function newReader(role: SyncRole, open: OpenReader): SyncReader {
  const { storage, store, tabs, autoSync, resolvers, progressed } = role.options;
  autoSync?.derived?.lead();
  const reader = open(storage, tabs.entry, {
    changed: progressed,
    mutations: resolvers.mutations,
    answered: async (manifest) => {
      if (manifest !== undefined) {
        await store.takeFirstManifest(manifest);
        resolvers.check(manifest.manifest);
      }
      role.hasTried = true;
      progressed();
    },
    refused: (name, error) => {
      if (JSON.parse(name).isDerived) return autoSync?.derived?.refuse(name, error);
      tabs.tell({ kind: 'refused', name, errors: error.errors });
      void role.refuse(name, error);
    },
    interrupted: () => {
      // The next connection may meet another deploy, which takes the refused scopes.
      autoSync?.derived?.interrupted();
      const names = role.scopes.forgetRefusals();
      for (const changed of names) tabs.tell({ kind: 'scopes', declared: [], changed });
      if (names.length > 0) void role.loadScopes();
    },
  });
  reader.status.subscribe(() => {
    const { loading } = reader.status.get();
    tabs.tell({ kind: 'loading', loading: loading?.loaded ? loading : undefined });
  });
  return reader;
}

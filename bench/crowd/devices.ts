/** Members who keep all collections with the subscription `sync`, as `tideline/client` does. */
import { z } from 'zod';
import { patched } from '../../common/json-patch.ts';
import { syncDocument } from '../../common/sync-documents.ts';
import type { ScopeChange } from '../../resolvers/sync/rows.ts';
import { decodeSyncToken, wholeToken } from '../../resolvers/sync/sync-token.ts';
import type { Tideline } from '../app/tideline.ts';
import { collections } from './teams.ts';

const scopes = collections.map((collection, place) => ({ key: `${place}`, collection }));
const firstEvent = z.object({ sync: z.object({ token: z.string(), manifest: z.object({ hash: z.string() }) }) });

/**
 * Makes the subscriptions of devices that have the manifest and all rows of a version. To skip the first loads, as copies
 * do, it takes the rest of their token from a user without rows.
 */
export async function returningDevices(server: Tideline): Promise<(client: string, version: string) => object> {
  const { token, manifest } = firstEvent.parse(await server.request('member', syncDocument, { scopes })).sync;
  const hashes = [...decodeSyncToken(token).places.keys()].join('');
  return (client, version) => ({
    query: syncDocument,
    variables: { scopes, client, manifest: manifest.hash, after: wholeToken(version, hashes) },
  });
}

/**
 * What the events have brought, by collection and `_id`.
 * @param present the server's rows. Writes change only titles, so with another title they stand for the stored rows
 */
export function syncedRows(messages: readonly string[], present: readonly object[]): object[] {
  const changes: ScopeChange[] = messages.flatMap((message) => JSON.parse(message).payload.data.sync.changes);
  return scopes.map(({ key }, place) => {
    const byId: Record<string, object> = {};
    const stored = (id: string) => ({ ...Reflect.get(present[place] ?? {}, id), title: 'the former title' });
    for (const { initial, rows = [], patches = [], removed } of changes.filter(({ scope }) => scope === key)) {
      if (initial || removed) throw new Error(`a device has lost rows of ${collections[place]}`);
      for (const { value } of rows) byId[String(value._id)] = value;
      for (const { _id, patch } of patches) byId[_id] = patched(byId[_id] ?? stored(_id), patch);
    }
    return byId;
  });
}

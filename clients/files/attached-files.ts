/**
 * Asks the server whether the files that this device has added were erased. Their documents may be outside its scopes,
 * so the sync would not report it.
 */
import type { FileCache } from './file-cache.ts';
import type { FileEntry } from './file-entries.ts';
import type { FileRoute } from './file-route.ts';
import type { FileStore } from './file-store.ts';

/** A round ends after so many files that stay. The next round goes on from there. */
const filesPerRound = 25;

/** @returns 0 if the file was never erased @throws if the server does not answer */
export async function lastErasureAt(route: FileRoute, id: string): Promise<number> {
  const { json, failure } = await route.send({ method: 'GET', path: `uploads/${id}` });
  if (typeof json?.lastErasure === 'number') return json.lastErasure;
  throw failure();
}

/**
 * Deletes a file that the server has erased, unless the user has added it again meanwhile.
 * @throws {StorageError}
 */
export async function dropIfErased(cache: FileCache, route: FileRoute, id: string): Promise<void> {
  const last = await lastErasureAt(route, id);
  if (last > 0) await cache.drop(id, ({ own }) => !own || last > (own.lastErasure ?? last));
}

/** @throws if the server does not answer */
export async function checkAttached(store: FileStore, cache: FileCache, route: FileRoute, round: AbortSignal) {
  const isLoose = ({ id, own }: FileEntry) => own?.isAttached === true && !cache.inRows.has(id) && !cache.named.has(id);
  // Another client may have attached such a file. That the server lacks it proves nothing, as uploads expire.
  const isOffered = ({ own }: FileEntry) => own?.lastErasure !== undefined && !own.isAttached;
  const checkedAt = ({ own }: FileEntry) => own?.checkedAt ?? 0;
  let left = filesPerRound;
  const due = [...store.entries.values()].filter((entry) => isLoose(entry) || isOffered(entry));
  for (const { id, own } of due.sort((a, b) => checkedAt(a) - checkedAt(b))) {
    if (!own?.isAttached) await dropIfErased(cache, route, id);
    const isGone = own?.isAttached && (await route.send({ method: 'HEAD', path: id })).status === 404;
    if (round.aborted) return;
    if (isGone) await cache.drop(id, (entry) => !entry.own || isLoose(entry));
    else if (store.entries.has(id)) {
      await store.changeOwn(id, { checkedAt: Date.now() });
      if (--left === 0) return;
    }
  }
}

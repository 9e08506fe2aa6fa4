/** X42. No row tells of an erasure outside the scopes, so a device asks about the files that it attached there. */
import type { FileCache } from './file-cache.ts';
import type { FileRoute } from './file-route.ts';
import type { FileEntry, FileStore } from './file-store.ts';

/** A round ends after so many files that stay. The next round goes on from there. */
const filesPerRound = 25;

/** @throws if the server does not answer */
export async function checkAttached(store: FileStore, cache: FileCache, route: FileRoute, round: AbortSignal) {
  const isLoose = ({ id, own }: FileEntry) => own?.isAttached === true && !cache.inRows.has(id) && !cache.named.has(id);
  const checkedAt = ({ own }: FileEntry) => own?.checkedAt ?? 0;
  let left = filesPerRound;
  for (const { id } of [...store.entries.values()].filter(isLoose).sort((a, b) => checkedAt(a) - checkedAt(b))) {
    const { status } = await route.send({ method: 'HEAD', path: id });
    if (round.aborted) return;
    if (status === 404) await cache.drop(id, (entry) => !entry.own || isLoose(entry));
    else {
      await store.changeOwn(id, { checkedAt: Date.now() });
      if (--left === 0) return;
    }
  }
}

/** Finds the version of a document that a client had seen, by a binary search of the history. */
import type { DocumentName } from '../crdt/delta.ts';
import type { DocumentState } from '../crdt/document-node.ts';
import type { Stamp } from '../crdt/stamp.ts';
import { StoredVersions, type VersionedPrefix } from './stored-versions.ts';

/**
 * @param isSeen gets the last touch of a state
 * @throws {StoreUnavailableError} the history's index is being built, so a backdated removal that needs it fails
 */
export function newestSeenState(
  prefix: VersionedPrefix,
  name: DocumentName,
  isSeen: (stamp: Stamp) => boolean,
): DocumentState | undefined {
  const logged = prefix.documents.peek(name.collection, name.id);
  if (logged && isSeen(logged.lastStamp)) return logged;
  const versions = new StoredVersions({ prefix });
  let seen: DocumentState | undefined;
  // The first probe is the newest version, since most clients have missed only that.
  let [low, probe, high] = [0, Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  while (low < high) {
    const [latest] = versions.ofDocument(name, probe + 1);
    const [version] = latest?.kind === 'created' || latest?.isIdle ? versions.removalsOf(name, probe + 1) : [latest];
    const state = version && version.number > low ? version.stateBefore() : undefined;
    if (version && state && !isSeen(state.lastStamp)) high = version.number - 1;
    else [low, seen] = [probe, state ?? seen];
    probe = Math.ceil((low + high) / 2);
  }
  return seen;
}

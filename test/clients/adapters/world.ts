/** The world of a test file. The adapters and their libraries run in its own page, which gets an IndexedDB. */
import * as fake from 'fake-indexeddb';
import { now as timeOfRxDb } from 'rxdb';
import { getRxStorageMemory } from 'rxdb/plugins/storage-memory';
import { vi } from 'vitest';
import { World } from '../../world/world.ts';

/** An adapter pauses for at most ten seconds after a failure, so it has tried again within this time. */
export const retryMilliseconds = 12_000;

const dayMilliseconds = 24 * 3_600_000;

export async function openWorld(): Promise<World> {
  const world = await World.open();
  const classes = Object.entries(fake).filter(([name]) => name.startsWith('IDB'));
  world.replacements.set(globalThis, Object.fromEntries(classes));
  emptyIndexedDb();
  // RxDB's clock never goes back, and an earlier file of this process may have advanced it.
  const daysBehind = Math.ceil((timeOfRxDb() - Date.now()) / dayMilliseconds);
  await world.pass(daysBehind * dayMilliseconds);
  return world;
}

/** A tab opens every outbox of its browser, so the outboxes of earlier stories would slow it. */
export function emptyIndexedDb(): void {
  World.present.replacements.set(globalThis, { indexedDB: new fake.IDBFactory() });
}

export async function closeWorld(): Promise<void> {
  await using world = World.present;
  // RxDB has one queue of timers for the process, which a timer of a closed world would block.
  await world.pass(1_000);
  getRxStorageMemory().collectionStates.clear();
  // Undone any later, spies and stubs would put the world's globals back.
  vi.restoreAllMocks();
  vi.unstubAllGlobals();
}

/** Random changes of a storage, with values that a search of its files finds. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { DeviceStorage } from '../../../clients/storage/storage.ts';
import { Random } from '../../simulation/random.ts';

export const textOfFolder = (folder: string): string =>
  readdirSync(folder)
    .filter((name) => !/-(lock|shm)$/.test(name))
    .map((name) => readFileSync(join(folder, name), 'latin1'))
    .join();

const marksIn = (text: string) => new Set(text.match(/<secret \d{6}>/g));

/** The values that the files have and the storage has not. */
export async function leftovers(storage: DeviceStorage, folder: string): Promise<readonly string[]> {
  const kept = marksIn([...(await storage.read('')).values()].join());
  return [...marksIn(textOfFolder(folder))].filter((mark) => !kept.has(mark));
}

/** Yields what the storage must have after each change. */
export async function* churn(storage: DeviceStorage, seed: number, changes: number) {
  const [random, expected] = [new Random(seed), new Map<string, unknown>()];
  let marks = 100_000;
  const newValue = () => `<secret ${++marks}>`.repeat(1 + random.below(random.pick([3, 30, 30, 100, 1000])));
  for (let step = 0; step < changes; step += 1) {
    const deleting = step % 40 < 20 ? 1 : 8;
    const entryOf = () => [`key ${random.below(300)}`, random.below(10) < deleting ? undefined : newValue()] as const;
    const entries = new Map(Array.from({ length: random.below(40) }, entryOf));
    await storage.update([], () => entries);
    for (const [key, value] of entries) {
      if (value === undefined) expected.delete(key);
      else expected.set(key, value);
    }
    yield expected;
  }
}

import { EventEmitter } from 'node:events';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it, vi } from 'vitest';
import { Watcher } from '../../cli/dev/watcher.ts';
import { temporaryFolder } from '../replica/replicas.ts';

// A watcher that is closed right after a save never reports it.
vi.mock('chokidar', () => ({
  watch() {
    const silent = Object.assign(new EventEmitter(), { close: async () => {} });
    queueMicrotask(() => silent.emit('ready'));
    return silent;
  },
}));

const hasChange = (watcher: Watcher) =>
  Promise.race([watcher.changed().then(() => true), Promise.resolve().then(() => false)]);

it('tideline dev notices once a save that comes while it replaces the watched files', async () => {
  await using folder = await temporaryFolder();
  const file = join(folder.path, 'collections.ts');
  const watcher = new Watcher();
  await watcher.follow([file], []);

  await writeFile(file, 'saved');
  await watcher.follow([file], []);

  expect(await hasChange(watcher)).toBe(true);
  expect([...(await watcher.takeChanges())]).toEqual(['app']);
  await watcher.follow([file], []);
  expect(await hasChange(watcher)).toBe(false);
});

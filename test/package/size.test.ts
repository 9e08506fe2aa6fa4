import { lstat, readdir } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { installed, installMilliseconds } from './installed.ts';

beforeAll(installed, installMilliseconds);

/** It leaves room for the native modules of other platforms, but not for another large dependency. */
const budgetBytes = 135_000_000;

it('The installed package takes less than 135 MB with its dependencies', async () => {
  const { modules } = await installed();
  const names = await readdir(modules, { recursive: true });
  const entries = await Promise.all(names.map((name) => lstat(join(modules, name))));
  const bytes = entries.reduce((sum, entry) => sum + (entry.isFile() ? entry.size : 0), 0);
  expect(bytes).toBeGreaterThan(1_000_000);
  expect(bytes).toBeLessThan(budgetBytes);
});

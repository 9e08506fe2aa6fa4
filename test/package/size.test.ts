import { beforeAll, expect, it } from 'vitest';
import { bytesIn, installed, installMilliseconds } from './installed.ts';

beforeAll(installed, installMilliseconds);

/** It leaves room for the native modules of other platforms, but not for another large dependency. */
const budgetBytes = 90_000_000;

it('The installed package takes less than 90 MB with its dependencies', async () => {
  const bytes = await bytesIn((await installed()).modules);
  expect(bytes).toBeGreaterThan(1_000_000);
  expect(bytes).toBeLessThan(budgetBytes);
});

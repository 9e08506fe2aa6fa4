import { join } from 'node:path';
import { beforeAll, expect, it } from 'vitest';
import { bytesIn, installed, installMilliseconds } from './installed.ts';

beforeAll(installed, installMilliseconds);

/** It leaves room for the native modules of other platforms, but not for another large dependency. */
const budgetBytes = 88_500_000;

it('The installed package takes less than 88.5 MB with its dependencies, beside the graphql of the app', async () => {
  const { modules } = await installed();
  const bytes = (await bytesIn(modules)) - (await bytesIn(join(modules, 'graphql')));
  expect(bytes).toBeGreaterThan(1_000_000);
  expect(bytes).toBeLessThan(budgetBytes);
});

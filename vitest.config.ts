import { randomInt } from 'node:crypto';
import { createRequire } from 'node:module';
import { defineConfig } from 'vitest/config';

// Drawn here, so that all workers inherit one seed.
if (process.env.TEST_SEED === 'random') {
  process.env.TEST_SEED = String(randomInt(2 ** 30));
  console.log(`TEST_SEED=${process.env.TEST_SEED}`);
}
const { scaled } = await import('./test/seed.ts');

export default defineConfig({
  // Pothos and the tests would otherwise load two copies of graphql, one ESM and one CommonJS.
  resolve: { alias: { graphql: createRequire(import.meta.url).resolve('graphql') } },
  test: {
    include: ['test/**/*.test.ts'],
    setupFiles: ['test/setup.ts'],
    testTimeout: Math.max(60_000, scaled(60_000)),
    hookTimeout: 60_000,
    // Vitest waits for one second, which a busy machine may need for anything.
    expect: { poll: { timeout: 20_000 } },
    maxWorkers: 2,
  },
});

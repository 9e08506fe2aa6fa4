/** Vitest runs this before each test file. */
import { statSync } from 'node:fs';
import * as fc from 'fast-check';
import { afterAll, beforeEach, expect, inject, vi } from 'vitest';
import { scaled, seed, times } from '../seed.ts';
import { FailureGuard } from '../servers/failure-guard.ts';
import { watchProcess } from './process-state.ts';

declare module 'vitest' {
  interface ProvidedContext {
    isIsolated: boolean;
  }
}

// Node follows no link in a module's path while its last `stat` was of a socket, as after the removal of a data folder.
// The client libraries would then load a second graphql.
statSync('.');

fc.configureGlobal({ seed, numRuns: scaled(100) });

// Vitest compares bytes one by one, which takes seconds for a file. It still does if they differ.
const areSameBytes = (a: unknown, b: unknown) =>
  a instanceof Uint8Array && b instanceof Uint8Array && a.constructor === b.constructor && Buffer.compare(a, b) === 0;
expect.addEqualityTesters([(a, b) => areSameBytes(a, b) || undefined]);

beforeEach(({ task, onTestFailed }) => {
  const command = `TEST_SEED=${seed} TEST_TIMES=${times} npx vitest run ${task.file.name}`;
  onTestFailed(() => console.error(`Repeat it: ${command}`));
});

const guard = new FailureGuard();

// These hooks are the first that a file registers, so the checks run after its own cleanup.
beforeEach(({ onTestFinished }) => {
  guard.beginTest();
  onTestFinished(() => guard.endTest());
});
afterAll(() => {
  using _ = guard;
  guard.check();
});

const changes = inject('isIsolated') ? () => [] : watchProcess();

// The next file may run in the same process.
afterAll(() => {
  vi.restoreAllMocks();
  vi.unstubAllEnvs();
  vi.unstubAllGlobals();
  const changed = changes().join(', ');
  if (changed !== '')
    throw new Error(
      `This file shares its process, and has changed ${changed}: undo that, or see test/suites/suites.ts`,
    );
});

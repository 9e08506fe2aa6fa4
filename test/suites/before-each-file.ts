/** Vitest runs this before each test file. */
import fc from 'fast-check';
import { beforeEach } from 'vitest';
import { decodeWithin } from '../../replica/codec/memory-room.ts';
import { scaled, seed, times } from '../seed.ts';

fc.configureGlobal({ seed, numRuns: scaled(100) });

// A server raises this limit for its whole process, which quick files share.
decodeWithin(0);

beforeEach(({ task, onTestFailed }) => {
  const command = `TEST_SEED=${seed} TEST_TIMES=${times} npx vitest run ${task.file.name}`;
  onTestFailed(() => console.error(`Repeat it: ${command}`));
});

/** Compares our figure for the old generation with the one that this version of V8 was given. */
import { execFileSync } from 'node:child_process';
import { expect, it } from 'vitest';
import { root } from '../../tidy/source-files.ts';

const script = `import { oldGenerationBytes } from './server/telemetry/old-generation.ts';
console.log(oldGenerationBytes / 2 ** 20);`;

/** Node takes this limit of Linux for the size of the memory, as it does with that of a container. */
const memories = process.platform === 'linux' ? [1_000, 1_536, 3_072] : [];

const flags = ['--max-old-space-size=200', '--input-type=module', '--eval', script];

it("knows the size of the old generation with this machine's memory", () => {
  expect(Number(execFileSync(process.execPath, flags, { cwd: root }))).toBe(200);
});

it.each(memories)('knows it with %i MiB of memory', (mebibytes) => {
  const limited = ['-c', `ulimit -d ${mebibytes * 1024} && exec "$@"`, 'sh', process.execPath, ...flags];

  expect(Number(execFileSync('/bin/sh', limited, { cwd: root }))).toBe(200);
});

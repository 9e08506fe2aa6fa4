import { spawnSync } from 'node:child_process';
import { existsSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import packageFile from '../../package.json' with { type: 'json' };
import { root } from '../tidy/source-files.ts';

const { bench, soak, ...others } = packageFile.scripts;

const run = (script: string, ...args: readonly string[]) =>
  spawnSync(process.execPath, [...script.split(' ').slice(1), ...args], { cwd: root, encoding: 'utf8' });

it('no bench or soak gets a script of its own', () => {
  const aliases = Object.entries(others).filter((entry) => /^bench|bench\/|soak|TEST_TIMES/.test(entry.join(' ')));

  expect(aliases, 'add a row to the table of `bench` or `soak` instead').toEqual([]);
});

it('a wrong name of a bench lists every bench', () => {
  const names = readdirSync(join(root, 'bench')).filter((name) => existsSync(join(root, 'bench', name, 'main.ts')));

  expect(run(bench, 'wrong')).toMatchObject({
    status: 1,
    stderr: expect.stringContaining(`: ${names.sort().join(', ')}\n`),
  });
});

it('a soak passes further arguments to Vitest, and fails with it', () => {
  expect(run(soak, 'crdt', '--wrong')).toMatchObject({ status: 1, stderr: expect.stringContaining('--wrong') });
});

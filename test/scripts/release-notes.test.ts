import { execFile } from 'node:child_process';
import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, it, onTestFinished } from 'vitest';
import { root } from '../tidy/source-files.ts';

it('npm run release-notes prints the newest section of the changelog, and releases it once under a version', async () => {
  const cwd = await mkdtemp(join(tmpdir(), 'tideline-notes-'));
  onTestFinished(() => rm(cwd, { recursive: true }));
  const file = join(cwd, 'CHANGELOG.md');
  const earlier = '## 0.1.0, 2026-01-02\n\n- It runs.\n';
  await writeFile(file, `# Changelog\n\n## Unreleased\n\n- It flies.\n\n${earlier}`);
  const script = join(root, 'scripts/release-notes.ts');
  const run = (...options: string[]) => promisify(execFile)(process.execPath, [script, ...options], { cwd });

  expect((await run()).stdout).toBe('## Unreleased\n\n- It flies.\n');

  const { stdout: released } = await run('0.2.0');
  expect(released).toMatch(/^## 0\.2\.0, \d{4}-\d\d-\d\d\n\n- It flies\.\n$/);
  await expect(run('0.3.0')).rejects.toMatchObject({ code: 1 });
  expect(await readFile(file, 'utf8')).toBe(`# Changelog\n\n${released}\n${earlier}`);
});

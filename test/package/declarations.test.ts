/** `npm pack` installs no client libraries. Without them, the compiler would write `any` for a type that it infers. */
import { cp, readdir, readFile, symlink } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { root } from '../tidy/source-files.ts';
import { emptyFolder, installMilliseconds, run } from './installed.ts';

/** @returns the text of each compiled file of the clients */
async function compiled(cwd: string, outDir: string): Promise<Record<string, string>> {
  const compiler = join(root, 'node_modules/typescript/bin/tsc');
  const args = [compiler, '-p', 'tsconfig.clients.json', '--outDir', outDir, '--noCheck', '--checkers', '1'];
  await run(process.execPath, args, { cwd });
  const folder = join(cwd, outDir, 'clients');
  const texts: Record<string, string> = {};
  for (const name of await readdir(folder, { recursive: true }))
    if (/\.[jt]s$/.test(name)) texts[name] = await readFile(join(folder, name), 'utf8');
  return texts;
}

it('The clients compile to the same code and types without their libraries', {
  timeout: installMilliseconds,
}, async () => {
  await using clone = await emptyFolder();
  for (const name of await readdir(root))
    if (name !== 'clients') await symlink(join(root, name), join(clone.path, name));
  const filter = (path: string) => !path.endsWith('node_modules');
  await cp(join(root, 'clients'), join(clone.path, 'clients'), { recursive: true, filter });

  const bare = await compiled(clone.path, 'without-libraries');
  await symlink(join(root, 'test/clients/node_modules'), join(clone.path, 'clients/node_modules'));

  expect(Object.keys(bare)).toContain('react-query/react-query.d.ts');
  expect(bare, 'annotate the exports that differ').toEqual(await compiled(clone.path, 'with-libraries'));
});

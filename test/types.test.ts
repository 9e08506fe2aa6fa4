/** Vitest strips types without checking them, so tests of types prove something only when the compiler reads them. */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, it } from 'vitest';
import { temporaryFolder } from './replica/replicas.ts';
import { compilerErrors } from './servers/compiler.ts';
import { isTest, projectFiles, root } from './tidy/source-files.ts';

it('the compiler finds an error at each line that a test marks as one, and at no other', async () => {
  const marked = projectFiles().filter((file) => isTest(file) && /^\s*(\/\/ @ts-|expectTypeOf\b)/m.test(file.text));
  const files = marked.map(({ path }) => join(root, path));
  await using folder = await temporaryFolder();
  const compilerOptions = { rootDir: root, typeRoots: [join(root, 'node_modules/@types')] };
  const settings = { extends: join(root, 'tsconfig.json'), compilerOptions, include: [], files };
  await writeFile(join(folder.path, 'tsconfig.json'), JSON.stringify(settings));

  expect(files).toContain(join(root, 'test/definitions/rule-types.test.ts'));
  expect(await compilerErrors(folder.path)).toBe('');
});

import { join } from 'node:path';
import { expect, it } from 'vitest';
import { compilerErrors } from '../servers/compiler.ts';
import { root } from '../tidy/source-files.ts';

it('the types of the adapters fit those of their libraries, as the tests of the adapters use them', async () => {
  expect(await compilerErrors(join(root, 'clients'))).toBe('');
}, 180_000);

/** The SDL files at whose change `tideline dev` restarts. */
import { join, relative } from 'node:path';
import { expect, it, vi } from 'vitest';
import { filesOf } from '../../cli/dev/imported-files.ts';
import { appFolder } from '../server/app/app-folder.ts';

const all = ['api/parts/a.gql', 'api/schema.graphql'];

it.each([
  ["readFileSync('api/schema.graphql', 'utf8')", ['api/schema.graphql']],
  ["readFileSync(new URL('./parts/a.gql', import.meta.url), 'utf8')", ['api/parts/a.gql']],
  ["readFileSync(join(import.meta.dirname, 'parts', 'a.gql'), 'utf8')", all],
  ["globSync('api/**/*.{graphql,gql}').map(read)", all],
  ["readdirSync(folder).filter((name) => name.endsWith('.gql')).map(read)", all],
  ["loadFilesSync(join(import.meta.dirname, 'parts'))", all],
  ["'extend type Query { a: Int }'", []],
])('typeDefs from %s follow %j', async (code, expected) => {
  const folder = await appFolder({
    'collections.ts': "import { typeDefs } from './api/type-defs.ts';",
    'api/type-defs.ts': `export const typeDefs = ${code};`,
    'api/schema.graphql': '',
    'api/parts/a.gql': '',
    'api/node_modules/other/schema.graphql': '',
    'src/operations.graphql': '',
  });
  using _ = vi.spyOn(process, 'cwd').mockReturnValue(folder);

  const followed = filesOf([join(folder, 'collections.ts')]).filter((path) => !path.endsWith('.ts'));

  expect(followed.map((path) => relative(folder, path)).sort()).toEqual(expected.map((path) => join(path)));
});

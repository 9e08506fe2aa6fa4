/** The apps whose definitions the benchmark saves. */
import { cp, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { root } from '../../test/tidy/source-files.ts';

export interface App {
  readonly name: string;
  readonly files: Readonly<Record<string, string>>;
  /** The import and the expression that add more collections. */
  readonly more: readonly [imports: string, collections: string];
}

const authOptions = `import { organization } from 'better-auth/plugins';
export const options = { emailAndPassword: { enabled: true }, plugins: [organization()], telemetry: { enabled: false } };`;

const withAuth = `import { betterAuth } from 'better-auth';
import { authenticateWith, tidelineAdapter } from 'tideline/better-auth';
import { defineServer } from 'tideline/server';
import { options } from './auth.ts';
const auth = betterAuth({ ...options, baseURL: process.env.PUBLIC_URL, database: tidelineAdapter() });
export default defineServer({ authenticate: authenticateWith(auth), routes: { '/api/auth': auth.handler } });`;

export const apps: readonly App[] = [
  {
    name: 'one collection',
    files: { 'tideline.config.ts': "import { defineServer } from 'tideline/server'; export default defineServer({});" },
    more: ['', '{}'],
  },
  {
    name: 'with Better Auth and teams',
    files: {
      'package.json': '{ "type": "module", "dependencies": { "better-auth": "*" } }',
      'auth.ts': authOptions,
      'tideline.config.ts': withAuth,
    },
    more: [
      "import { authCollections } from 'tideline/better-auth'; import { options } from './auth.ts';",
      'authCollections(options)',
    ],
  },
];

export function saveDefinitions(folder: string, { more }: App, fields: readonly string[]): Promise<void> {
  const [imports, collections] = more;
  const members = fields.map((field) => `${field}: t.string()`).join(', ');
  const notes = `t.collection('Note', { ${members} }, { access: { read: t.anyone, create: t.anyone } })`;
  const source = `import * as t from 'tideline'; ${imports}
export default t.defineCollections({ ...${collections}, notes: ${notes} });`;
  return writeFile(join(folder, 'collections.ts'), source);
}

/** Tideline is a copy, as after an installation: in its repository, it would not find Better Auth. */
export async function writeApp(folder: string, app: App): Promise<void> {
  const installed = join(folder, 'node_modules/tideline');
  for (const name of ['package.json', 'dist']) await cp(join(root, name), join(installed, name), { recursive: true });
  await symlink(join(root, 'node_modules'), join(installed, 'node_modules'));
  await symlink(join(root, 'test/clients/node_modules/better-auth'), join(folder, 'node_modules/better-auth'));
  for (const [name, text] of Object.entries(app.files)) await writeFile(join(folder, name), text);
  await saveDefinitions(folder, app, ['text']);
}

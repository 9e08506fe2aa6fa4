/** `npm run build:manual`: builds the website of the manual into docs/manual/dist, without a network. */
import { mkdir, readFile, rm, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { build } from 'vitepress';
import { commandsPage } from './commands.ts';
import { writeExports } from './exports.ts';
import { frontPageOf } from './front-page.ts';
import { checkLinks } from './links.ts';
import { contents, root, writtenPages } from './pages.ts';
import { appSchemaPage, genericSchemaPage } from './schema.ts';

const pagesFolder = join(import.meta.dirname, 'dist-pages');
const websiteFolder = join(import.meta.dirname, 'dist');

/** The sidebar is made from the list of contents, so this part appears in both. */
const generatedContents = `
## Generated reference

- [Exports](/reference/exports/index.md): every function, option and type of the package.
- [The schema of an app](/reference/schema.md): the GraphQL that a collection gets.
- [The generic schema](/reference/generic-schema.md): the GraphQL for any document, and for operators.
- [Commands and settings](/reference/commands.md): the help of each command.
`;

async function writePages(): Promise<void> {
  const files = writtenPages(frontPageOf(await readFile(join(root, 'README.md'), 'utf8')));
  files.set(contents, `${files.get(contents)}${generatedContents}`);
  files.set('public/logo.svg', await readFile(join(root, 'console/src/app/logo.svg')));
  files.set('reference/schema.md', appSchemaPage());
  files.set('reference/generic-schema.md', genericSchemaPage());
  files.set('reference/commands.md', commandsPage());
  await rm(pagesFolder, { recursive: true, force: true });
  for (const [path, content] of files) {
    await mkdir(dirname(join(pagesFolder, path)), { recursive: true });
    await writeFile(join(pagesFolder, path), content);
  }
  await writeExports(join(pagesFolder, 'reference/exports'));
}

await writePages();
await build(import.meta.dirname);
checkLinks(websiteFolder);
console.log(`The website is in ${websiteFolder}`);

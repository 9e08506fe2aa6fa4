#!/usr/bin/env node
/**
 * `create-tideline <folder> <tarball>`: copies the template into a new folder, with the package of the server. npm has
 * another project by the name tideline, so the package comes from the tarball that `npm pack` makes of the repository.
 */
import { copyFileSync, cpSync, existsSync, readdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';

const [name, tarball] = process.argv.slice(2);
if (name === undefined || tarball === undefined || !existsSync(tarball)) {
  fail('Name a new folder and the package of the server: create-tideline my-app ./tideline-0.1.0.tgz');
}
const folder = resolve(name);
const shown = relative('', folder) || '.';
if (existsSync(folder) && readdirSync(folder).length > 0) fail(`The folder ${shown} is not empty: name a new one`);

cpSync(fileURLToPath(new URL('template', import.meta.url)), folder, { recursive: true });
// npm leaves a file called .gitignore out of packages.
renameSync(join(folder, 'gitignore'), join(folder, '.gitignore'));
copyFileSync(tarball, join(folder, basename(tarball)));
const packageFile = join(folder, 'package.json');
const settings = JSON.parse(readFileSync(packageFile, 'utf8'));
settings.dependencies = { tideline: `file:${basename(tarball)}` };
writeFileSync(packageFile, `${JSON.stringify(settings, undefined, 2)}\n`);

console.log(`Your app is in ${shown}. Start its server and its page:

  cd ${shown}
  npm install
  npm run dev

Then open http://localhost:5173 in two windows. README.md there says what each file is for.`);

function fail(problem) {
  console.error(problem);
  process.exit(1);
}

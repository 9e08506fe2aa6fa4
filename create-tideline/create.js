#!/usr/bin/env node
/**
 * `create-tideline <folder> [tarball] [--template next]`: copies a template into a new folder, with the package of
 * the server. npm has another project by the name tideline, so the package comes from the tarball that `npm pack` makes
 * of the repository. That tarball has this command too, and `npx --package=<tarball>` names it.
 */
import { execFileSync } from 'node:child_process';
import {
  copyFileSync,
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  renameSync,
  writeFileSync,
} from 'node:fs';
import { basename, join, relative, resolve } from 'node:path';
import { fileURLToPath } from 'node:url';
import { parseArgs } from 'node:util';

const copy = (source) => cpSync(fileURLToPath(new URL(source, import.meta.url)), folder, { recursive: true });

const templates = {
  notes: () => copy('template'),
  next: () => copy('template-next'),
  // The example in the tarball has none of the data and packages that it may have in a clone.
  tracker: () =>
    // GNU tar would take the drive of a Windows path for a host.
    execFileSync('tar', ['-xzf', `./${basename(tarball)}`, '--strip-components=3', 'package/examples/tracker'], {
      cwd: folder,
    }),
};

const { template, name, tarball, quiet } = readArguments();
const folder = resolve(name);
const shown = relative('', folder) || '.';
if (existsSync(folder) && readdirSync(folder).length > 0) fail(`The folder ${shown} is not empty: name a new one`);

mkdirSync(folder, { recursive: true });
copyFileSync(tarball, join(folder, basename(tarball)));
templates[template]();
// npm leaves a file called .gitignore out of packages.
renameSync(join(folder, 'gitignore'), join(folder, '.gitignore'));
const packageFile = join(folder, 'package.json');
const settings = JSON.parse(readFileSync(packageFile, 'utf8'));
settings.dependencies = { ...settings.dependencies, tideline: `file:${basename(tarball)}` };
writeFileSync(packageFile, `${JSON.stringify(settings, undefined, 2)}\n`);

const port = template === 'next' ? 3000 : 5173;
if (!quiet)
  console.log(`Your app is in ${shown}. Start its server and its page:

  cd ${shown}
  npm install
  npm run dev

Then open http://localhost:${port} in two windows. README.md there says what each file is for.`);

function readArguments() {
  const usage = `Name a new folder and the package of the server: create-tideline my-app ./tideline-0.4.0.tgz
--template chooses the app: ${Object.keys(templates).join(' or ')}
--quiet prints only errors`;
  try {
    const options = {
      template: { type: 'string', default: 'notes' },
      quiet: { type: 'boolean' },
      help: { type: 'boolean', short: 'h' },
    };
    const { values, positionals } = parseArgs({ options, allowPositionals: true });
    if (values.help) {
      console.log(usage);
      process.exit(0);
    }
    const ofNpx = process.env.npm_config_package ?? '';
    const [name, tarball = basename(ofNpx).startsWith('tideline-') ? ofNpx : '', ...more] = positionals;
    const isValid = name !== undefined && more.length === 0 && Object.hasOwn(templates, values.template);
    return isValid && existsSync(tarball) ? { ...values, name, tarball: resolve(tarball) } : fail(usage);
  } catch (error) {
    return fail(`${error.message}\n${usage}`);
  }
}

function fail(problem) {
  console.error(problem);
  process.exit(1);
}

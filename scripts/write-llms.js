/**
 * Writes the package's llms.txt (https://llmstxt.org), from which a coding assistant finds the manual in node_modules.
 * It is the manual's list of contents, with links from the package's root.
 */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

const root = join(import.meta.dirname, '..');
const read = (path) => readFileSync(join(root, path), 'utf8');

const { description, version } = JSON.parse(read('package.json'));
const contents = read('docs/README.md');
const parts = contents.slice(contents.indexOf('\n## ')).replaceAll('](', '](docs/');

const text = `# Tideline

> ${description}

This is the manual of version ${version}. Its links are paths within this package. The package named \`tideline\` in the
npm registry is an unrelated project, so install this one only from its tarball.
${parts}`;

// Another `npm pack` may be reading the file, so an unchanged one is left alone.
const isCurrent = existsSync(join(root, 'llms.txt')) && read('llms.txt') === text;
if (!isCurrent) writeFileSync(join(root, 'llms.txt'), text);

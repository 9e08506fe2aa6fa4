/**
 * `npm run release-notes` prints the newest section of CHANGELOG.md. `npm run release-notes -- 0.2.0` first marks that
 * section as this version, released today.
 */
import { readFileSync, writeFileSync } from 'node:fs';

const unreleased = /^## .*\bunreleased$/im;
const [version] = process.argv.slice(2);
let changelog = readFileSync('CHANGELOG.md', 'utf8');

if (version !== undefined) {
  if (!/^\d+\.\d+\.\d+(-[\w.]+)?$/.test(version) || !unreleased.test(changelog)) {
    console.error('Give a version such as 0.2.0, and list its changes in CHANGELOG.md under "## Unreleased".');
    process.exit(1);
  }
  changelog = changelog.replace(unreleased, `## ${version}, ${new Date().toISOString().slice(0, 10)}`);
  writeFileSync('CHANGELOG.md', changelog);
}
const [, newest = ''] = changelog.split(/^(?=## )/m);
console.log(newest.trimEnd());

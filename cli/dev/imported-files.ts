/** Finds the files of the app that the server runs. */
import { readFileSync, statSync } from 'node:fs';
import { dirname, resolve } from 'node:path';
import { sdlFilesOf } from './sdl-files.ts';

const specifiers = /\b(?:from|import|require)\s*\(?\s*['"](\.[^'"\n]+)['"]/g;
const endings = ['', '.ts', '.mts', '.cts', '.tsx', '.js', '.mjs', '.cjs', '.jsx', '.json', '/index.ts', '/index.js'];

/**
 * @returns absolute paths of the entries and of all files that they import by relative paths, directly or indirectly.
 * For an import that leads nowhere, it has each path at which the file may still be created. It also has the SDL files
 * that these files read
 */
export function filesOf(entries: readonly string[]): readonly string[] {
  const found = new Set(entries.map((entry) => resolve(entry)));
  // Iterating over a Set includes members that are added meanwhile.
  for (const file of found) {
    for (const [, specifier = ''] of textOf(file).matchAll(specifiers)) {
      const candidates = candidatesFor(resolve(dirname(file), specifier));
      const imported = candidates.find(isFile);
      for (const path of imported === undefined ? candidates : [imported]) found.add(path);
    }
  }
  return [...new Set([...found].flatMap((file) => [file, ...sdlFilesOf(file, textOf(file))]))];
}

/** TypeScript lets an import of `notes.js` mean `notes.ts`. */
const candidatesFor = (path: string): readonly string[] => [
  ...endings.map((ending) => resolve(`${path}${ending}`)),
  path.replace(/\.([mc]?)js(x?)$/, '.$1ts$2'),
];

function isFile(path: string): boolean {
  try {
    return statSync(path).isFile();
  } catch {
    return false;
  }
}

/** Empty if there is no such file, as in the moment in which an editor replaces it. */
export function textOf(path: string): string {
  try {
    return readFileSync(path, 'utf8');
  } catch {
    return '';
  }
}

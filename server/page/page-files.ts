/** Finds the file of PUBLIC_DIR that a path names. */
import type { Stats } from 'node:fs';
import { realpath, stat } from 'node:fs/promises';
import { join, sep } from 'node:path';
import { isHidden, isPrivateFile } from './private-files.ts';

export interface PageFile {
  /** Absolute, and without symbolic links. */
  readonly path: string;
  readonly stats: Stats;
}

/** A backslash is a separator on Windows, where a colon names a drive or a file's hidden stream. */
const forbiddenCharacters = /[\\:\0]/;

/** @param path of a request, as it was sent @returns undefined if the path may name no file */
export function decodedPath(path: string): string | undefined {
  try {
    const decoded = decodeURIComponent(path);
    return forbiddenCharacters.test(decoded) || decoded.split('/').some(isHidden) ? undefined : decoded;
  } catch {
    return undefined;
  }
}

/** Static site generators write the page `/about` as about.html or as about/index.html. */
export async function findFile(folder: string, path: string): Promise<PageFile | undefined> {
  const names = path.endsWith('/') ? [`${path}index.html`] : [path, `${path}.html`, `${path}/index.html`];
  for (const name of names) {
    const file = await fileAt(folder, name).catch(unlessMissing);
    if (file !== undefined) return file;
  }
  return undefined;
}

/** The folder may be a link that a deploy points at the next build. A link inside it must not lead out. */
async function fileAt(folder: string, name: string): Promise<PageFile | undefined> {
  const root = await realpath(folder);
  const path = await realpath(join(root, name));
  if (!path.startsWith(root + sep)) return undefined;
  const stats = await stat(path);
  return stats.isFile() && !isPrivateFile(path) ? { path, stats } : undefined;
}

const codesOfMissing: readonly unknown[] = ['ENOENT', 'ENOTDIR', 'ENAMETOOLONG', 'ELOOP', 'EINVAL'];

function unlessMissing(error: unknown): undefined {
  if (error instanceof Error && 'code' in error && codesOfMissing.includes(error.code)) return undefined;
  throw error;
}

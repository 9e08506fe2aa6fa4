/** Finds the SDL files that a module of the app reads, by the paths in its text. */
import { existsSync, globSync } from 'node:fs';
import { basename, dirname, resolve } from 'node:path';

const quotedPaths = /(?<=['"`])[^'"`\s]*\.(?:graphqls?|gql|\{[\w,]*(?:graphql|gql)[\w,]*\})(?=['"`])/g;

/** The loaders of GraphQL Tools take a folder, and know the endings themselves. */
const folderLoader = /\bloadFiles(?:Sync)?\(/;

export const isSdlFile = (path: string): boolean => /\.(?:graphqls?|gql)$/.test(path);

/** If the module computes a path, each SDL file below its folder may be meant. @returns absolute paths */
export function sdlFilesOf(module: string, text: string): readonly string[] {
  const folder = dirname(module);
  const named = (text.match(quotedPaths) ?? []).map((path) =>
    [resolve(path), resolve(folder, path)].filter((candidate) => existsSync(candidate)),
  );
  const computesPath = folderLoader.test(text) || named.some((paths) => paths.length === 0);
  return [...named.flat(), ...(computesPath ? sdlFilesBelow(folder) : [])];
}

function sdlFilesBelow(cwd: string): readonly string[] {
  const exclude = (path: string) => basename(path) === 'node_modules';
  return globSync('**/*.{graphql,graphqls,gql}', { cwd, exclude }).map((path) => resolve(cwd, path));
}

/** The GraphQL schema that a server would serve to users, as SDL. */
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { printSchema } from 'graphql';
import type { Definitions } from '../../definitions/definitions.ts';
import { appSchema } from '../../schema/app-schema.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { subgraphSdl } from '../../schema/subgraph-sdl.ts';

/** @throws {DefinitionError} a custom resolver does not fit the schema */
export async function sdlOf(definitions: Definitions): Promise<string> {
  const schema = await loadSchema(definitions);
  return `${definitions.federation ? subgraphSdl(schema, definitions) : printSchema(appSchema(schema))}\n`;
}

/** Leaves a file with the same content untouched, so that the tools which watch it have no work. */
export function writeSchemaFile(path: string, sdl: string): void {
  if (existsSync(path) && readFileSync(path, 'utf8') === sdl) return;
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, sdl);
}

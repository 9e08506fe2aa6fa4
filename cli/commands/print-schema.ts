/** `tideline print-schema`: prints the GraphQL schema that a server would serve to users, as SDL. */
import { Command } from 'commander';
import { sdlOf, writeSchemaFile } from '../site/schema-file.ts';
import { serverDefinitions } from '../site/settings.ts';

export const command = new Command('print-schema')
  .description('Prints the GraphQL schema of your definitions as SDL. Needs no server.')
  .option('--output <file>', 'write it to this file instead')
  .action(async ({ output }: { readonly output?: string }) => {
    const sdl = await sdlOf(await serverDefinitions());
    if (output === undefined) process.stdout.write(sdl);
    else writeSchemaFile(output, sdl);
  });

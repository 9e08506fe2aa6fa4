/** `tideline print-schema`: prints the GraphQL schema that a server would serve to users, as SDL. */
import { Command } from 'commander';
import { printSchema } from 'graphql';
import { appSchema } from '../../schema/app-schema.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { subgraphSdl } from '../../schema/subgraph-sdl.ts';
import { serverDefinitions } from '../site/settings.ts';

export const command = new Command('print-schema')
  .description('Prints the GraphQL schema of your definitions as SDL. Needs no server.')
  .action(async () => {
    const definitions = await serverDefinitions();
    const schema = await loadSchema(definitions, (warning) => console.error(`Warning: ${warning}.`));
    const sdl = definitions.federation ? subgraphSdl(schema, definitions) : printSchema(appSchema(schema));
    process.stdout.write(`${sdl}\n`);
  });

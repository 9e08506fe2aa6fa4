/** `tideline print-schema`: prints the GraphQL schema that a server would serve, as SDL. */
import { Command } from 'commander';
import { printSchema } from 'graphql';
import { loadDefinitions } from '../../definitions/load.ts';
import { buildSchema } from '../../schema/schema.ts';
import { definitionsFileIn } from '../../server/config/configuration.ts';

export const command = new Command('print-schema')
  .description('Prints the GraphQL schema of your definitions as SDL. Needs no server.')
  .action(async () => {
    const definitions = await loadDefinitions(definitionsFileIn(process.env, process.cwd()));
    process.stdout.write(`${printSchema(buildSchema(definitions))}\n`);
  });

/** `npm run sample`: imports the 250 countries of the npm package world-countries into the collection `countries`. */
import { createRequire } from 'node:module';
import { Command } from 'commander';
import { bearerIn, stopOnInterrupt, urlOption } from '../cli/client/command-line.ts';
import { importFile } from '../cli/import/import-file.ts';
import { commandLimits } from '../common/limits/commands.ts';

const program = new Command('npm run sample --')
  .description('Imports the countries of the world into the collection countries of a running server.')
  .addOption(urlOption())
  .parse();

const { url } = program.opts<{ readonly url: string }>();
process.exitCode = await importFile({
  collection: 'countries',
  path: createRequire(import.meta.url).resolve('world-countries/countries.json'),
  url,
  bearer: bearerIn(process.env),
  idField: 'cca3',
  batchDocuments: commandLimits.importDocuments,
  from: 1,
  stopped: stopOnInterrupt(),
  commandFrom: () => 'npm run sample',
});

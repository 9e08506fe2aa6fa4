/** `tideline test-access`: checks that the rules allow and refuse what access.test.yaml says. docs/guide/access.md */
import { readFileSync } from 'node:fs';
import { Command } from 'commander';
import { namedMutations } from '../../definitions/named-mutations.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { checkTable, tableText } from '../access/access-table.ts';
import { serverDefinitions } from '../site/settings.ts';

export const command = new Command('test-access')
  .description('Checks the rules of your collections against a table of who may do what.')
  .argument('[file]', 'the table', 'access.test.yaml')
  .action(async (file: string) => {
    const definitions = await serverDefinitions();
    // A table could repeat a misspelt name of a rule's mutation. Only the schema knows the right names.
    if (namedMutations(definitions.collections).size > 0) await loadSchema(definitions);
    const { expectations, faults } = checkTable(tableText(readFileSync(file)), definitions);
    for (const { line, problem } of faults) console.error(`${file}:${line}: ${problem}`);
    console.log(
      faults.length === 0 ? `all ${expectations} lines hold` : `${faults.length} of ${expectations} lines fail`,
    );
    process.exitCode = faults.length === 0 ? 0 : 1;
  });

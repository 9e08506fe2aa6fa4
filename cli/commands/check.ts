/**
 * `tideline check`: says what a deployment of the definitions would change for the clients and the documents of a
 * running server. docs/guide/schema-changes.md, section "Check before you deploy".
 */

import { Command } from 'commander';
import { buildClientSchema, type GraphQLSchema, getIntrospectionQuery, type IntrospectionQuery } from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { ruleWarnings } from '../../definitions/rule-warnings.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { accessChanges } from '../check/access-changes.ts';
import { genericChanges, withLeftOutDocuments } from '../check/api-changes.ts';
import { argumentChanges } from '../check/argument-changes.ts';
import { type Change, definitionChanges } from '../check/definition-changes.ts';
import { reportOf } from '../check/definition-report.ts';
import { deployedExposure } from '../check/deployed-exposure.ts';
import { deployedDefinitions, withOptionChanges } from '../check/option-changes.ts';
import { deployedScopeChanges } from '../check/scope-changes.ts';
import { startQuestion } from '../check/start-question.ts';
import { type Finding, findingsIn } from '../check/stored-findings.ts';
import { adminSecretIn, interruptedExitCode, stopOnInterrupt, urlOption } from '../client/command-line.ts';
import { Server, UnusableServerError } from '../client/server.ts';
import { countMatches } from '../client/write-many.ts';
import { serverDefinitions } from '../site/settings.ts';

interface Options {
  readonly url: string;
  readonly failOnWiderAccess?: boolean;
}

export const command = new Command('check')
  .description(
    'Compares your definitions with the schema, the rules and the documents of a running server, before you deploy them.',
  )
  .addOption(urlOption())
  .option('--fail-on-wider-access', 'also exit with 1 if somebody may see or write more than before')
  .action(async ({ url, failOnWiderAccess }: Options) => {
    const stopped = stopOnInterrupt();
    const server = new Server({ url, bearer: adminSecretIn(process.env), stopped });
    try {
      const definitions = await serverDefinitions();
      for (const warning of ruleWarnings(definitions)) warn(warning);
      const closed = definitions.collections.flatMap(({ api, plural }) => (api === false ? [plural] : []));
      const before = await deployedSchema(server, url);
      const after = await loadSchema(definitions, warn);
      const shown = [
        ...definitionChanges(before, after, closed),
        ...argumentChanges(before, after),
        ...genericChanges(before, after),
      ];
      const deployed = await deployedDefinitions(server, warn);
      const exposure = await deployedExposure(server, warn);
      const ofAccess = exposure && accessChanges(exposure, deployed ?? new Map(), definitions);
      const found = [
        ...(ofAccess ?? []),
        ...withOptionChanges(shown, deployed, definitions),
        ...(await deployedScopeChanges(server, definitions, warn)),
      ];
      const findings = await allFindings(server, definitions, found, stopped);
      const changes = withLeftOutDocuments(found, findings);
      console.log(reportOf(changes, findings));
      const unfit = new Set(findings.map(({ plural }) => plural));
      const names = definitions.collections.flatMap(({ name, plural, migrate }) =>
        migrate && unfit.has(plural) ? name : [],
      );
      if (names.length > 0)
        console.log(`\nAfter the deploy, run migrate over these documents: npx tideline migrate ${names.join(' ')}`);
      const question = exposure && (await startQuestion(server, exposure, definitions, stopped));
      if (question) console.log(['\nThe server would not start, and say:', ...question].join('\n'));
      const isHarmful =
        question !== undefined || changes.some(({ effect }) => effect !== 'additive' && effect !== 'wider');
      const mayBeWider = ofAccess === undefined || changes.some(({ effect }) => effect === 'wider');
      process.exitCode = isHarmful || (failOnWiderAccess && mayBeWider) ? 1 : 0;
    } catch (error) {
      if (!stopped.aborted) throw error;
      process.exitCode = interruptedExitCode;
    }
  });

const warn = (warning: string): void => console.log(`Warning: ${warning}.\n`);

async function deployedSchema(server: Server, url: string): Promise<GraphQLSchema> {
  const data = await server.ask(getIntrospectionQuery({ schemaDescription: true, inputValueDeprecation: true }), {});
  if (!isIntrospection(data)) throw new UnusableServerError(`${url} does not describe its schema`);
  return buildClientSchema(data);
}

function isIntrospection(data: object): data is IntrospectionQuery {
  return '__schema' in data && isRecord(data.__schema);
}

async function allFindings(
  server: Server,
  { collections }: Definitions,
  changes: readonly Change[],
  stopped: AbortSignal,
): Promise<readonly Finding[]> {
  const findings: Finding[] = [];
  const removed = changes.filter(({ isRemoved }) => isRemoved);
  for (const { plural, field } of removed) {
    // Nearly always, a collection is called like its root field.
    const documents = field === undefined ? await countMatches({ server, collection: plural, where: undefined }) : 0;
    if (documents > 0) findings.push({ plural, field, documents, what: 'that stay stored' });
  }
  for (const definition of collections) {
    const paths = removed.flatMap(({ plural, field }) =>
      plural === definition.plural && field !== undefined ? [parseKeypath(field, 'field')] : [],
    );
    findings.push(...(await findingsIn(server, definition, paths, stopped)));
  }
  return findings;
}

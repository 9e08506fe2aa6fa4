/**
 * `tideline check`: says what would stop the start of a deployment, and what it would change for the clients and the
 * documents of a running server. docs/guide/schema-changes.md, section "Check before you deploy".
 */

import { Command } from 'commander';
import { buildClientSchema, type GraphQLSchema, getIntrospectionQuery, type IntrospectionQuery } from 'graphql';
import { isRecord } from '../../common/is-record.ts';
import { commandLimits } from '../../common/limits/commands.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { parseKeypath } from '../../replica/values/keypath.ts';
import type { IdentitySettings } from '../../server/identity/settings.ts';
import { accessChanges } from '../check/access-changes.ts';
import { genericChanges, withLeftOutDocuments } from '../check/api-changes.ts';
import { argumentChanges } from '../check/argument-changes.ts';
import { missingAudience } from '../check/audience.ts';
import { type Change, definitionChanges } from '../check/definition-changes.ts';
import { reportOf } from '../check/definition-report.ts';
import { deployedExposure } from '../check/deployed-exposure.ts';
import { deployedDefinitions, withOptionChanges } from '../check/option-changes.ts';
import { deployedScopeChanges } from '../check/scope-changes.ts';
import { type NewApp, startFaults } from '../check/start-faults.ts';
import { startQuestion } from '../check/start-question.ts';
import { documentsIn, type Finding, findingsIn } from '../check/stored-findings.ts';
import { undefinedFieldChanges } from '../check/undefined-fields.ts';
import { adminSecretIn, interruptedExitCode, stopOnInterrupt, urlOption } from '../client/command-line.ts';
import { Server, UnusableServerError } from '../client/server.ts';
import { countMatches } from '../client/write-many.ts';

interface Options {
  readonly url: string;
  readonly failOnWiderAccess?: boolean;
}

export const command = new Command('check')
  .description(
    'Before a deploy, lists the faults of your settings and definitions, and compares the definitions with the schema, the rules and the documents of a running server.',
  )
  .addOption(urlOption())
  .option('--fail-on-wider-access', 'also exit with 1 if somebody may see or write more than before')
  .action(async (options: Options) => {
    const stopped = stopOnInterrupt();
    try {
      process.exitCode = (await passes(options, stopped)) ? 0 : 1;
    } catch (error) {
      if (!stopped.aborted) throw error;
      process.exitCode = interruptedExitCode;
    }
  });

const wouldNotStart = 'The server would not start, and say:';

async function passes(options: Options, stopped: AbortSignal): Promise<boolean> {
  const { url, failOnWiderAccess } = options;
  const { faults, app, identity } = await startFaults(process.env, process.cwd(), warn);
  if (faults.length > 0) console.error([wouldNotStart, ...faults, ''].join('\n'));
  const wouldWork = acceptsTokens(identity) && faults.length === 0;
  if (app === undefined) return false;
  // Before the first deploy, there is nothing to compare with.
  const mustCompare = command.getOptionValueSource('url') === 'cli' || failOnWiderAccess;
  if (!mustCompare && !(await answers(url))) {
    if (wouldWork) console.log('The settings and the definitions have no faults.');
    console.log(`Nothing was compared: no server answers at ${url}. If one runs elsewhere, name it with --url.`);
    return wouldWork;
  }
  // The check has failed already, so it waits for no server that is away.
  const patience = wouldWork ? {} : { patienceMilliseconds: 0 };
  const server = new Server({ url, bearer: adminSecretIn(process.env), stopped, ...patience });
  return (await passesComparison(server, app, options, stopped)) && wouldWork;
}

function acceptsTokens(identity: IdentitySettings): boolean {
  const missing = missingAudience(identity);
  if (missing?.isCertain) console.error(`Nobody could sign in, as ${missing.text}.\n`);
  else if (missing) warn(missing.text);
  return missing?.isCertain !== true;
}

/** A server that is only slow counts as answering, so that the comparison waits for it. */
const answers = (url: string): Promise<boolean> =>
  fetch(url, { method: 'OPTIONS', signal: AbortSignal.timeout(commandLimits.clientRequestMilliseconds) }).then(
    () => true,
    (error: unknown) => !(error instanceof TypeError),
  );

async function passesComparison(
  server: Server,
  { definitions, schema: after }: NewApp,
  { url, failOnWiderAccess }: Options,
  stopped: AbortSignal,
): Promise<boolean> {
  const closed = definitions.collections.flatMap(({ api, plural }) => (api === false ? [plural] : []));
  const before = await deployedSchema(server, url);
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
    ...(exposure
      ? await undefinedFieldChanges(exposure, definitions, (name) => documentsIn(server, name, stopped))
      : []),
    ...withOptionChanges(shown, deployed, definitions),
    ...(await deployedScopeChanges(server, definitions, warn)),
  ];
  const findings = await allFindings(server, definitions, found, stopped);
  // After a server that records shapes, the start migrates documents or stops, which `startQuestion` foresees.
  const migrating = exposure?.shapes ? definitions.collections.filter(({ migrate }) => migrate) : [];
  const unmended = findings.filter(({ plural }) => !migrating.some((definition) => definition.plural === plural));
  const changes = withLeftOutDocuments(found, unmended);
  console.log(reportOf(changes, findings));
  const unfit = new Set(findings.map(({ plural }) => plural));
  const names = definitions.collections.flatMap(({ name, plural, migrate }) =>
    migrate && unfit.has(plural) ? name : [],
  );
  if (names.length > 0)
    console.log(`\nAfter the deploy, run migrate over these documents: npx tideline migrate ${names.join(' ')}`);
  const question = exposure && (await startQuestion(server, exposure, definitions, stopped));
  if (question) console.log([`\n${wouldNotStart}`, ...question].join('\n'));
  const isHarmful = question !== undefined || changes.some(({ effect }) => effect !== 'additive' && effect !== 'wider');
  const mayBeWider = ofAccess === undefined || changes.some(({ effect }) => effect === 'wider');
  return !isHarmful && !(failOnWiderAccess && mayBeWider);
}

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

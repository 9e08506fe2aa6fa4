/** Takes the steps of a server's start that need no store, and goes on after each fault. */
import { existsSync } from 'node:fs';
import { hostname } from 'node:os';
import type { GraphQLSchema } from 'graphql';
import { ConfigurationError, DefinitionError } from '../../common/errors.ts';
import { checkLocalDisk } from '../../common/files/local-disk.ts';
import type { Logger } from '../../common/logger.ts';
import type { Definitions } from '../../definitions/definitions.ts';
import { loadDefinitions } from '../../definitions/load.ts';
import { loadSchema } from '../../schema/load-schema.ts';
import { withDeclaredRoots } from '../../schema/own-schema.ts';
import { checkFit, isAttachable } from '../../server/attached.ts';
import { definitionsFileIn } from '../../server/config/app-files.ts';
import { examineConfiguration, type ProcessConfiguration } from '../../server/config/configuration.ts';
import type { ServerDefinition } from '../../server/config/define-server.ts';
import { readEnvFiles } from '../../server/config/env-files.ts';
import type { Environment } from '../../server/config/kinds.ts';
import { readTrustedDocuments } from '../../server/config/trusted-documents.ts';
import { openCertificate } from '../../server/http/certificate.ts';
import { openKeys } from '../../server/identity/keys.ts';
import type { IdentitySettings } from '../../server/identity/settings.ts';
import { checkDurability } from '../../server/inspection/durability-check.ts';
import { mutationFindingsInTexts } from '../../server/inspection/mutation-findings.ts';
import { checkGivesPasses } from '../../server/passes.ts';
import { checkOneGraphql } from '../../server/plugins/graphql-copies.ts';
import { loadServerFile } from '../../server/process/app.ts';
import { readEndpoints } from '../../server/sinks/sinks.ts';
import { withOwnJobs } from '../../server/sites/own-jobs.ts';

export interface NewApp {
  readonly definitions: Definitions;
  readonly schema: GraphQLSchema;
}

export interface StartFaults {
  /** What the server would say. */
  readonly faults: readonly string[];
  /** Undefined if the definitions have faults. */
  readonly app: NewApp | undefined;
  readonly identity: IdentitySettings;
}

type Warn = (warning: string) => void;

/** The steps return their faults, so their log adds nothing. */
const logger: Logger = { info() {}, warn() {}, error() {} };

export async function startFaults(environment: Environment, folder: string, warn: Warn): Promise<StartFaults> {
  const steps = new Steps(Boolean(environment.TIDELINE_DOTENV), warn);
  steps.faults.push(...readEnvFiles(environment, folder).faults);
  const file = await steps.takeWithVariables(() => loadServerFile(environment, folder));
  const definition = file === undefined ? assumedDefinition(environment) : file.definition;
  // The server may run in a container or on another machine, so no path is a fault for being absent here.
  const { configuration, faults } = examineConfiguration(environment, hostname(), folder, () => true, definition);
  steps.faults.push(...faults);
  const { identity, dataFolder } = configuration;
  if (dataFolder !== undefined) await steps.take(() => checkLocalDisk(dataFolder));
  await checkKeyFiles(steps, configuration);
  await steps.take(() => checkDurability(configuration, warn));
  const definitionsFile = definitionsFileIn(environment, folder);
  const definitions = await steps.take(() => loadDefinitions(definitionsFile, file?.importFile));
  if (definitions === undefined) return { faults: steps.faults, app: undefined, identity };
  const schema = await steps.take(() => loadSchema(definitions));
  if (schema) for (const { text } of mutationFindingsInTexts(schema, definitions)) warn(text);
  if (definitions.plugins) await steps.take(checkOneGraphql);
  await checkTogether(steps, configuration, definitions, environment);
  if (configuration.pageFolder !== undefined) steps.isHere('PUBLIC_DIR', configuration.pageFolder);
  const manifests = configuration.trustedDocumentFiles.filter((path) => steps.isHere('TRUSTED_DOCUMENTS', path));
  if (schema) await steps.take(() => readTrustedDocuments(manifests, withDeclaredRoots(schema)));
  return { faults: steps.faults, app: schema && { definitions, schema }, identity };
}

/** A tideline.config.ts that cannot be run may have a sign-in, so the lack of keys is no known fault. */
const assumedDefinition = ({ ACCESS: access }: Environment): ServerDefinition =>
  access ? {} : { authenticate: () => undefined };

async function checkKeyFiles(steps: Steps, { identity, certificateFiles: files }: ProcessConfiguration): Promise<void> {
  const { keys } = identity;
  if (keys?.kind === 'FILE' && steps.isHere('JWT_JWKS_FILE', keys.path))
    await steps.take(() => openKeys(keys, { logger, elapsed: () => performance.now() }));
  if (files && steps.isHere('TLS_CERT_FILE', files.certificate) && steps.isHere('TLS_KEY_FILE', files.key))
    await steps.take(async () => (await openCertificate({ files, logger })).close());
}

/** Checks what the settings and the definitions need of each other. */
async function checkTogether(
  steps: Steps,
  configuration: ProcessConfiguration,
  definitions: Definitions,
  environment: Environment,
): Promise<void> {
  const { hub, identity, offlinePassHours } = configuration;
  const { authenticate } = identity;
  await steps.takeWithVariables(() => readEndpoints(withOwnJobs(definitions, hub !== undefined, logger), environment));
  if (offlinePassHours !== undefined) await steps.take(() => checkGivesPasses({ configuration, definitions }));
  if (isAttachable(authenticate)) await steps.take(() => authenticate[checkFit]?.(definitions));
}

class Steps {
  readonly faults: string[] = [];
  /** Without `--dotenv`, the environment is often that of a CI job, which has only the admin's secret. */
  readonly #hasAllVariables: boolean;
  readonly #warn: Warn;

  constructor(hasAllVariables: boolean, warn: Warn) {
    this.#hasAllVariables = hasAllVariables;
    this.#warn = warn;
  }

  /** @returns undefined if the step has faults */
  take<Result>(step: () => Result | Promise<Result>): Promise<Result | undefined> {
    return attempt(step, (faults) => this.faults.push(faults));
  }

  /** Like `take`, for a step that fails if the app's own variables are absent. */
  takeWithVariables<Result>(step: () => Result | Promise<Result>): Promise<Result | undefined> {
    if (this.#hasAllVariables) return this.take(step);
    const remedy = "With this environment, that would stop the start: check the server's settings with --dotenv FILE";
    return attempt(step, (faults) => this.#warn(`${faults}\n${remedy}`));
  }

  isHere(variable: string, path: string): boolean {
    if (existsSync(path)) return true;
    this.#warn(`${variable} was not checked, as this machine has no ${path}`);
    return false;
  }
}

async function attempt<Result>(step: () => Result | Promise<Result>, report: (faults: string) => void) {
  try {
    return await step();
  } catch (error) {
    if (!(error instanceof ConfigurationError || error instanceof DefinitionError)) throw error;
    report(error.message);
    return undefined;
  }
}

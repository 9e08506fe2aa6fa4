/** Reads the table of settings from the texts of variables, and lists all faults at once. */
import { asVariable, ConfigurationError } from '../../common/errors.ts';
import { rateLimits } from '../../common/limits/rates.ts';
import { isLoopback } from '../http/origin-policy.ts';
import { type IdentitySettings, isOpen, type KeySource } from '../identity/settings.ts';
import type { HubSettings } from '../sites/hub-settings.ts';
import { definitionsFileIn } from './app-files.ts';
import { conflicts, tlsConflicts } from './conflicts.ts';
import type { ServerDefinition } from './define-server.ts';
import type { Environment } from './kinds.ts';
import { nearMisses } from './near-misses.ts';
import { commonSettings, processSettings, type Setting, type Settings } from './settings.ts';
import { isSet, type Source, textOf } from './source.ts';

/** What a Tideline needs, in its own process or in an application. */
export type Configuration = Readonly<ReturnType<typeof configurationOf>>;

export type ProcessConfiguration = Readonly<ReturnType<typeof examineConfiguration>['configuration']>;

/** How clients reach the server, as far as it knows. */
export interface Listening {
  /** Whether only this machine can connect. */
  readonly isOnLoopback: boolean;
  readonly hasTls: boolean;
}

type Values<Table extends Settings> = {
  readonly [Key in keyof Table]:
    | ReturnType<Table[Key]['kind']['parse']>
    | (Table[Key] extends { readonly default: unknown } ? never : undefined);
};

interface Examined<Read> {
  /** A setting that cannot be read has its default in it. */
  readonly configuration: Read;
  readonly faults: readonly string[];
}

/** The configuration of a server process. @throws {ConfigurationError} lists every fault, one per line */
export const readConfiguration = (...given: Parameters<typeof examineConfiguration>): ProcessConfiguration =>
  withoutFaults(examineConfiguration(...given));

/** @throws {ConfigurationError} lists every fault, one per line */
export const readCommonSettings = (source: Source, listening: Listening): Configuration =>
  withoutFaults(examineCommonSettings(source, listening));

function withoutFaults<Read>({ configuration, faults }: Examined<Read>): Read {
  if (faults.length > 0) throw new ConfigurationError(faults);
  return configuration;
}

/**
 * Reads as much as it can of the configuration of a server process.
 * @param environment usually process.env
 * @param hostName this machine's name, the default for the replica's name
 * @param folder the base of relative paths
 * @param exists whether a file exists; by default every file counts as existing
 * @param definition the default export of tideline.config.ts
 */
export function examineConfiguration(
  environment: Environment,
  hostName: string,
  folder: string,
  exists: (path: string) => boolean = () => true,
  definition: ServerDefinition = {},
) {
  const source = { ...definition, environment, hostName, folder, exists, name: asVariable };
  const own = readValues(processSettings, source);
  const { certificate, key, ...address } = withDefaults(processSettings, source, own.values);
  const isOnLoopback = isLoopback(textOf(processSettings.host, source) ?? '');
  const common = examineCommonSettings(source, { isOnLoopback, hasTls: certificate !== undefined });
  const configuration = {
    ...common.configuration,
    ...address,
    definitionsFile: definitionsFileIn(environment, folder, exists),
    certificateFiles: certificate === undefined || key === undefined ? undefined : { certificate, key },
  };
  return { configuration, faults: [...own.faults, ...tlsConflicts(source), ...common.faults] };
}

function examineCommonSettings(source: Source, listening: Listening): Examined<Configuration> {
  const { values, faults } = readValues(commonSettings, source);
  const isBehindProxy = Boolean(values.trustedHops) || isSet(source, 'CLIENT_ADDRESS_HEADER');
  const isExposed = !listening.isOnLoopback || isSet(source, 'PUBLIC_URL') || isBehindProxy;
  return {
    configuration: configurationOf(withDefaults(commonSettings, source, values), source, listening, isExposed),
    faults: [...faults, ...nearMisses(source), ...conflicts(source, values, isExposed)],
  };
}

/** The values lack each setting that has a fault. */
function readValues<Table extends Settings>(table: Table, source: Source) {
  const faults: string[] = [];
  const read = Object.entries(table).map(([key, setting]) => {
    try {
      return { [key]: valueIn(source, setting) };
    } catch (error) {
      for (const problem of problemsOf(error, source)) faults.push(`${source.name(setting.variable)}: ${problem}`);
      return {};
    }
  });
  const values: Partial<Values<Table>> = Object.assign({}, ...read);
  return { values, faults };
}

function withDefaults<Table extends Settings>(table: Table, source: Source, values: Partial<Values<Table>>) {
  const unset = { ...source, environment: {} };
  const defaults = Object.entries(table).flatMap(([key, setting]) =>
    key in values ? [] : { [key]: valueIn(unset, setting) },
  );
  const all: Values<Table> = Object.assign({}, ...defaults, values);
  return all;
}

function valueIn(source: Source, setting: Setting): unknown {
  const text = textOf(setting, source);
  return text === undefined ? undefined : setting.kind.parse(text, source);
}

function problemsOf(error: unknown, { name }: Source): readonly string[] {
  if (error instanceof ConfigurationError) return error.naming(name).faults;
  return [error instanceof Error ? error.message : String(error)];
}

/** Combines the settings that belong together. All others keep their names in the table. */
function configurationOf(
  values: Values<typeof commonSettings>,
  source: Source,
  listening: Listening,
  isExposed: boolean,
) {
  const { sharedSecret, keysFile, keysUrl, introspection, access, hubUrl, hubToken, hubProxy, adopts, ...others } =
    values;
  const { issuer, audience, requiredClaims, subjectClaim, rolesClaim, isBearerOptional, ...rest } = others;
  const { clockToleranceSeconds, adminSecret, spokeSecret, ...plain } = rest;
  const identity: IdentitySettings = {
    authenticate: source.authenticate,
    keys: keySourceOf(sharedSecret, keysFile, keysUrl),
    issuer,
    audience,
    requiredClaims,
    subjectClaim,
    rolesClaim,
    isBearerOptional,
    clockToleranceSeconds,
    adminSecret,
    spokeSecret,
  };
  const hub: HubSettings | undefined =
    hubUrl && hubToken ? { ...hubToken, url: hubUrl, proxy: hubProxy, adopts } : undefined;
  const isSchemaPublic = introspection === undefined ? !isExposed || access === 'open' : introspection === 'everyone';
  return {
    ...plain,
    ...listening,
    ...clientBudgetsOf(values),
    clientAddressHeader: values.clientAddressHeader ?? headerOfHost(values.trustedHops, source),
    identity,
    hub,
    isSchemaPublic,
    isForThisMachine: isOpen(identity) && access !== 'open',
    blobStore: source.blobStore,
    routes: source.routes,
  };
}

/**
 * Render's web services stand behind Cloudflare, so their `X-Forwarded-For` ends with an address of Cloudflare. Render
 * gives only those services a host name.
 */
const headerOfHost = (trustedHops: number, source: Source): string | undefined =>
  trustedHops > 0 && isSet(source, 'RENDER_EXTERNAL_HOSTNAME') ? 'CF-Connecting-IP' : undefined;

/** Whoever sets only the cost may spend all of it on the cheapest operations, at a millisecond each. */
function clientBudgetsOf(values: Values<typeof commonSettings>) {
  const { clientCostPerMinute: cost, clientMillisecondsPerMinute: milliseconds } = values;
  const forCost = cost && Math.max(cost / rateLimits.costOfOperation, rateLimits.leastClientMillisecondsPerMinute);
  return {
    clientCostPerMinute: cost ?? rateLimits.clientCostPerMinute,
    clientMillisecondsPerMinute: milliseconds ?? forCost ?? rateLimits.clientMillisecondsPerMinute,
  };
}

function keySourceOf(secret?: string, path?: string, url?: URL): KeySource | undefined {
  if (secret !== undefined) return { kind: 'SECRET', secret };
  if (path !== undefined) return { kind: 'FILE', path };
  return url === undefined ? undefined : { kind: 'URL', url };
}

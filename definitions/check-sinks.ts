/** Checks the option `sinks`. */
import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { eventLimits, sinkLimits } from '../common/limits/sinks.ts';
import { isSecretCollection } from '../replica/values/collections.ts';
import { type Members, suggestion } from './check-conditions.ts';
import { checkGrantee } from './check-rules.ts';
import type { Grantee } from './rules.ts';
import { checkRunsAt } from './runs-at.ts';
import type { Callback, HandlerTarget, Pushed, SinkDefinition, WebhookTarget } from './sinks.ts';

const ofAll = ['collections', 'before', 'filter', 'role', 'read', 'keepHours', 'keepMebibytes', 'runsAt'];
const ofPushed = [...ofAll, 'batch', 'deadLetterAfter', 'timeoutSeconds'];
const optionsByKind = new Map<unknown, readonly string[]>([
  ['sink', [...ofPushed, 'handle', 'handleBatch']],
  ['webhook', [...ofPushed, 'urlFrom', 'secretFrom', 'batchKibibytes']],
  ['feed', ofAll],
]);

/** @param defined the names of the collections @param faults receives a line for each sink that has a fault */
export function checkSinks(source: unknown, defined: readonly string[], faults: string[]): readonly SinkDefinition[] {
  if (source === undefined) return [];
  if (!isRecord(source)) {
    faults.push('sinks must be an object with a name for each: { mail: sink({ … }) }');
    return [];
  }
  if (Object.keys(source).length > sinkLimits.count) faults.push(`a site may have at most ${sinkLimits.count} sinks`);
  return Object.entries(source).flatMap(([name, given]) => {
    try {
      return [checkSink(name, given, defined)];
    } catch (error) {
      if (!(error instanceof DefinitionError)) throw error;
      faults.push(`sink ${JSON.stringify(name)}: ${error.message}`);
      return [];
    }
  });
}

function refuse(problem: string): never {
  throw new DefinitionError(problem);
}

const isCallback = (value: unknown): value is Callback => typeof value === 'function';

function checkSink(name: string, source: unknown, defined: readonly string[]): SinkDefinition {
  if (!/^[A-Za-z][\w-]{0,63}$/.test(name))
    refuse('its name must begin with a letter, and have at most 64 letters, digits, _ and -');
  const { kind, options } = isRecord(source) ? source : {};
  const known = optionsByKind.get(kind);
  if (known === undefined || !isRecord(options))
    refuse('it must be made with sink({ … }), webhook({ … }) or feed({ … })');
  for (const [option, value] of Object.entries(options)) {
    if (value !== undefined && !known.includes(option))
      refuse(`${option} is not an option of a ${kind}: ${suggestion(option, known)}`);
  }
  const { before = false, filter, role } = options;
  if (typeof before !== 'boolean') refuse('before must be true or false');
  if (filter !== undefined && !isCallback(filter))
    refuse("filter must be a function: (change) => change.kind === 'created'");
  if (role !== undefined && (typeof role !== 'string' || role === ''))
    refuse("role must be the name of a role, such as 'indexer'");
  const collections = checkCollections(options.collections, defined);
  const target = kind === 'feed' ? undefined : kind === 'sink' ? checkHandler(options) : checkWebhook(options);
  const keptMilliseconds = checkAmount(options, 'keepHours', 3_600_000, 100_000) ?? eventLimits.keptMilliseconds;
  const keptBytes = checkAmount(options, 'keepMebibytes', 2 ** 20, 100_000) ?? eventLimits.keptBytes;
  const read = checkRead(options.read);
  const runsAt = checkRunsAt(options.runsAt, target ? 'hub' : 'everywhere');
  return { name, collections, runsAt, before, filter, role, read, keptMilliseconds, keptBytes, target };
}

/** @param unit the size of the option's unit, in that of the result */
function checkAmount(options: Members, option: string, unit: number, most: number): number | undefined {
  const value = options[option];
  if (value === undefined) return undefined;
  if (typeof value === 'number' && value > 0 && value <= most) return Math.ceil(value * unit);
  return refuse(`${option} must be a number above 0, and at most ${most}`);
}

function checkCollections(source: unknown, defined: readonly string[]): readonly string[] {
  const names: readonly unknown[] = Array.isArray(source) ? source : [];
  if (names.length === 0) refuse("collections must be a list of at least one name, such as ['issues']");
  for (const name of names) {
    if (typeof name !== 'string' || !defined.includes(name))
      refuse(`the collection ${String(name)} is not defined: ${suggestion(String(name), defined)}`);
    if (isSecretCollection(name)) refuse(`the collection ${name} has secrets, and makes no events: leave it out`);
  }
  return [...new Set(names.map(String))];
}

function checkRead(source: unknown): Grantee | undefined {
  if (source === undefined) return undefined;
  if (typeof source !== 'function')
    refuse("read must be anyone, signedIn or role('name'), without a filter: the rules of the collections apply");
  return checkGrantee(source);
}

function checkHandler(options: Members): HandlerTarget {
  const { handle, handleBatch } = options;
  const given = handle ?? handleBatch;
  if (!isCallback(given) || (handle !== undefined && handleBatch !== undefined))
    refuse('it needs one function, handle(event, tools) or handleBatch(events, tools)');
  const pushed = checkPushed(options);
  if (handle !== undefined && pushed.batch !== undefined) refuse('batch needs handleBatch in the place of handle');
  const batch = handle === undefined ? (pushed.batch ?? sinkLimits.usualBatch) : undefined;
  return { ...pushed, kind: 'sink', batch, handle: given.bind(options) };
}

function checkWebhook(options: Members): WebhookTarget {
  const variable = (option: string, example: string): string => {
    const name = options[option];
    if (typeof name === 'string' && /^(?!whsec_)[A-Za-z_]\w*$/.test(name)) return name;
    // The value is not repeated: it may be the secret itself.
    return refuse(`${option} must be the name of an environment variable, such as '${example}'`);
  };
  const [urlFrom, secretFrom] = [variable('urlFrom', 'CRM_URL'), variable('secretFrom', 'CRM_SECRET')];
  const batchBytes = checkAmount(options, 'batchKibibytes', 1_024, sinkLimits.batchBytes / 1_024);
  if (batchBytes !== undefined && options.batch === undefined) refuse('batchKibibytes needs batch, such as batch: 100');
  return { ...checkPushed(options), kind: 'webhook', urlFrom, secretFrom, batchBytes };
}

function checkPushed(options: Members): Pushed {
  const count = (option: string, most: number): number | undefined => {
    const value = options[option];
    if (value === undefined) return undefined;
    if (typeof value === 'number' && Number.isInteger(value) && value >= 1 && value <= most) return value;
    return refuse(`${option} must be a whole number from 1 to ${most}`);
  };
  const { usualTimeoutSeconds, longestTimeoutSeconds } = sinkLimits;
  return {
    batch: count('batch', sinkLimits.largestBatch),
    deadLetterAfter: count('deadLetterAfter', Number.MAX_SAFE_INTEGER),
    timeoutMilliseconds:
      checkAmount(options, 'timeoutSeconds', 1_000, longestTimeoutSeconds) ?? usualTimeoutSeconds * 1_000,
  };
}

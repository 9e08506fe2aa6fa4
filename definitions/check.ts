/** Checks the export of a definitions file. It is user code, so it may export anything. */

import { DefinitionError } from '../common/errors.ts';
import { isRecord } from '../common/is-record.ts';
import { documentLimits } from '../common/limits/documents.ts';
import { historyLimits } from '../common/limits/history.ts';
import { isSecretCollection, secretPrefix } from '../replica/values/collections.ts';
import { type Scope, suggestion } from './check-conditions.ts';
import { checkFieldsOf, isGraphqlName, isTypeName } from './check-fields.ts';
import { checkNames } from './check-names.ts';
import { checkOwnSchema } from './check-own-schema.ts';
import { checkPlugins, checkPothos } from './check-plugins.ts';
import { checkRoles, withIndexOfRoles } from './check-roles.ts';
import { checkAccess, checkFieldRules } from './check-rules.ts';
import { checkSchedules } from './check-schedules.ts';
import { checkSinks } from './check-sinks.ts';
import { checkSpokes } from './check-spokes.ts';
import { checkSequences, checkUnique } from './check-unique.ts';
import type {
  ApiOptions,
  CollectionDefinition,
  Definitions,
  Extension,
  FieldDefinition,
  IfRemoved,
  Judge,
} from './definitions.ts';
import { checkIndexes, indexesOf, withCountsMarked, withIndexesOfExpiry } from './indexes.ts';
import { reservedSingulars, singularField } from './names.ts';
import { incompleteIndexOf } from './non-null.ts';
import { connectReferences, refersOutside } from './references.ts';
import { defaultsOf, requiredPaths } from './required.ts';
import { noRules } from './rules.ts';
import { checkSearch, textIndexOf } from './search.ts';
import { siteOptions } from './site-options.ts';
import { checkOperation } from './updates.ts';
import { fieldAt, fieldBelow, rootOf } from './values.ts';
import { checkFields } from './written-values.ts';

/** @throws {DefinitionError} lists all faults, one per line, with collection and field */
export function checkDefinitions(source: unknown): Definitions {
  const faults: string[] = [];
  if (!isRecord(source)) {
    throw new DefinitionError(
      'the default export of the definitions must be an object: export default defineCollections({ … })',
    );
  }
  const withoutRules = connectReferences(
    Object.entries(source).flatMap(([name, value]) => checkCollection(name, value, faults) ?? []),
    Object.keys(source),
    faults,
  );
  const others = new Map(withoutRules.map(({ name, fields }) => [name, fields]));
  // Rules follow references, so each rule behind a reference that leads nowhere would add wrong advice.
  if (withoutRules.some((definition) => refersOutside(definition, others)))
    throw new DefinitionError(faults.join('\n'));
  const collections = withoutRules.map((definition): CollectionDefinition => {
    const { name, fields } = definition;
    const given = source[name];
    const fault = (problem: string) => faults.push(`collection ${JSON.stringify(name)}: ${problem}`);
    return {
      ...definition,
      access: checkAccess(isRecord(given) ? given.access : undefined, { fields, others }, fault),
      fieldRules: checkFieldRules({ fields, others }, fieldFault(name, faults)),
    };
  });
  checkNames(collections, faults);
  const givenOptions = siteOptions in source ? source[siteOptions] : undefined;
  const options = checkOptions(givenOptions, Object.keys(source), others, faults);
  const givenRoles = isRecord(givenOptions) ? givenOptions.roles : undefined;
  const roles = checkRoles(givenRoles, { collections, spokes: options.spokes }, Object.keys(source), faults);
  if (faults.length > 0) throw new DefinitionError(faults.join('\n'));
  const { nonNull, readDefaults } = options.api;
  return definitionsOf(
    nonNull ? collections.map((one) => ({ ...one, nonNull, impliesDefaults: readDefaults })) : collections,
    { ...options, roles },
  );
}

type CheckedOptions = Pick<
  Definitions,
  | 'otherRules'
  | 'api'
  | 'federation'
  | 'history'
  | 'ownSchema'
  | 'extend'
  | 'pothos'
  | 'plugins'
  | 'sinks'
  | 'schedules'
  | 'spokes'
  | 'deviceClaims'
  | 'roles'
>;

const siteOptionNames = [
  'api',
  'federation',
  'history',
  'otherCollections',
  'typeDefs',
  'resolvers',
  'serverResolvers',
  'directives',
  'extend',
  'pothos',
  'plugins',
  'sinks',
  'schedules',
  'spokes',
  'deviceClaims',
  'roles',
];
const apiOptionNames = ['generated', 'generic', 'nonNull', 'readDefaults', 'maskErrors'] as const;
const collectionOptionNames = [
  'description',
  'plural',
  'indexes',
  'search',
  'unique',
  'strict',
  'ifRemoved',
  'api',
  'access',
  'beforeCommit',
  'merges',
  'migrate',
];

/** Nothing checks the types of a definitions file, and a misspelt option would silently do nothing. */
const unknownOptions = (options: object, known: readonly string[], owner: string): readonly string[] =>
  Object.entries(options)
    .filter(([name, value]) => value !== undefined && !known.includes(name))
    .map(([name]) => `${name} is not an option of ${owner}: ${suggestion(name, known)}`);

function checkOptions(
  options: unknown,
  defined: readonly string[],
  fieldsOf: Scope['others'],
  faults: string[],
): CheckedOptions {
  const nothing = { otherRules: noRules, api: checkApi(faults, defined) };
  if (options === undefined) return nothing;
  if (!isRecord(options)) {
    faults.push('the second argument of defineCollections must be { otherCollections: { access: … }, extend: … }');
    return nothing;
  }
  faults.push(...unknownOptions(options, siteOptionNames, 'defineCollections'));
  const { otherCollections = {}, extend } = options;
  if (isRecord(otherCollections)) faults.push(...unknownOptions(otherCollections, ['access'], 'otherCollections'));
  const access = isRecord(otherCollections) ? otherCollections.access : otherCollections;
  const otherRules = checkAccess(access, { fields: undefined, others: new Map() }, (problem) =>
    faults.push(`otherCollections: ${problem}`),
  );
  if (extend !== undefined && !isExtension(extend)) faults.push('extend must be a function: (builder, tools) => { … }');
  const sinks = checkSinks(options.sinks, defined, faults);
  const schedules = checkSchedules(options.schedules, faults);
  const spokes = checkSpokes(options.spokes, fieldsOf, defined, faults);
  return {
    otherRules: otherRules ?? noRules,
    api: checkApi(faults, defined, options.api),
    federation: checkFederation(faults, options.federation),
    history: checkHistory(faults, options.history),
    ownSchema: checkOwnSchema(options, faults),
    extend: isExtension(extend) ? extend : undefined,
    pothos: checkPothos(options.pothos, faults),
    plugins: checkPlugins(options.plugins, faults),
    sinks,
    schedules,
    spokes,
    deviceClaims: checkDeviceClaims(faults, options.deviceClaims),
  };
}

function checkDeviceClaims(faults: string[], given: unknown): readonly string[] | undefined {
  if (given === undefined) return undefined;
  if (Array.isArray(given) && given.every((name) => typeof name === 'string' && name !== '')) return given;
  faults.push("deviceClaims must be a list of names, such as ['plan']");
  return undefined;
}

function checkApi(faults: string[], defined: readonly string[], given: unknown = {}): ApiOptions {
  if (!isRecord(given)) faults.push('api must be an object, such as { generic: true }');
  const options = isRecord(given) ? given : {};
  faults.push(...unknownOptions(options, apiOptionNames, 'api'));
  const stated: { -readonly [Name in keyof ApiOptions['stated']]: boolean } = {};
  for (const name of apiOptionNames) {
    const value = options[name];
    if (!isFlag(value)) faults.push(`api.${name} must be true or false`);
    else if (value !== undefined) stated[name] = value;
  }
  const { generated = true, generic = generated && defined.length === 0, nonNull = true, maskErrors = true } = stated;
  const { readDefaults = nonNull } = stated;
  if (readDefaults && !nonNull) faults.push('api.readDefaults needs api.nonNull: remove one of them');
  if (generic && !generated)
    faults.push('api.generic needs api.generated, as the generic fields are generated too: remove one of them');
  return { generated, generic, nonNull, readDefaults, maskErrors, stated };
}

function checkFederation(faults: string[], given: unknown): Definitions['federation'] {
  if (isFlag(given)) return given ? { builtIn: true } : undefined;
  if (isRecord(given) && isFlag(given.builtIn)) faults.push(...unknownOptions(given, ['builtIn'], 'federation'));
  else faults.push('federation must be true, false or { builtIn: false }');
  return { builtIn: !isRecord(given) || given.builtIn !== false };
}

function checkHistory(faults: string[], given: unknown): Definitions['history'] {
  if (given === undefined) return undefined;
  if (!isRecord(given)) {
    faults.push('history must be an object, such as { days: 30 }; leave it out to keep no versions');
    return undefined;
  }
  const { keptBytes, leastBytes, mostDays } = historyLimits;
  const { days, bytes = keptBytes } = given;
  faults.push(...unknownOptions(given, ['days', 'bytes'], 'history'));
  if (typeof days !== 'number' || !(days > 0 && days <= mostDays))
    faults.push(`history.days must be a number above 0 and at most ${mostDays}, such as 30`);
  if (!Number.isSafeInteger(bytes) || Number(bytes) < leastBytes)
    faults.push(`history.bytes must be a whole number of at least ${leastBytes}, such as 2 ** 30 for a gibibyte`);
  return { days: Number(days), bytes: Number(bytes) };
}

const isExtension = (value: unknown): value is Extension => typeof value === 'function';

function checkCollection(name: string, source: unknown, faults: string[]): CollectionDefinition | undefined {
  const fault = (problem: string): undefined => {
    faults.push(`collection ${JSON.stringify(name)}: ${problem}`);
  };
  if (!isGraphqlName(isSecretCollection(name) ? name.slice(secretPrefix.length) : name)) {
    return fault('its name must be a GraphQL name: letters, digits and _, not beginning with a digit or __');
  }
  if (name.length > documentLimits.collectionCharacters) {
    return fault(`its name may have at most ${documentLimits.collectionCharacters} characters`);
  }
  if (!isRecord(source)) return fault("it must be made with collection('Type', { … })");
  const { type, fields: givenFields, ...options } = source;
  unknownOptions(options, collectionOptionNames, 'a collection').forEach(fault);
  const { description, plural = name, beforeCommit, merges, migrate, strict, api } = options;
  if (!isTypeName(type)) {
    return fault('its type must be a GraphQL name with a capital first letter, such as Person');
  }
  if (reservedSingulars.has(singularField(type)))
    return fault(`the type name ${type} is reserved by the API: choose another`);
  if (description !== undefined && typeof description !== 'string') return fault('its description must be a string');
  if (typeof plural !== 'string' || !isGraphqlName(plural)) {
    return fault('its plural, the name of the field that reads many, must be a GraphQL name, such as allSheep');
  }
  if (plural === singularField(type)) {
    return fault(
      `the fields of one and of many would both be ${plural}: rename the latter, such as collection('${type}', { … }, { plural: 'all${type}' })`,
    );
  }
  if (!isFlag(strict)) return fault('its strict must be true or false');
  if (!isFlag(api)) return fault('its api must be true or false');
  if (beforeCommit !== undefined && !isJudge(beforeCommit))
    return fault('its beforeCommit must be a function: ({ before, after }) => …');
  if (!isFlag(merges)) return fault('its merges must be true or false');
  if (merges && beforeCommit === undefined) return fault('its merges applies to a beforeCommit: add one, or remove it');
  if (migrate !== undefined && !isMigrate(migrate)) return fault('its migrate must be a function: (document) => …');
  const fields = checkFieldsOf(givenFields, {
    path: [],
    inValue: false,
    fault: fieldFault(name, faults),
  });
  if (fields === undefined) return fault('its fields must be an object with at least one field');
  return {
    name,
    plural,
    type,
    description,
    fields,
    indexes: checkIndexes(options.indexes, fields, fault),
    search: checkSearch(options.search, fields, fault),
    unique: checkUnique(options.unique, fields, fault),
    sequences: checkSequences(fields, fault),
    statesRead: (isRecord(options.access) && options.access.read !== undefined) || undefined,
    strict,
    ifRemoved: checkIfRemoved(options.ifRemoved, fault),
    api,
    defaults: defaultsOf(fields),
    required: requiredPaths(fields),
    beforeCommit,
    merges,
    migrate,
  };
}

function checkIfRemoved(given: unknown, fault: (problem: string) => undefined): IfRemoved | undefined {
  if (given === undefined) return undefined;
  if (!isRecord(given)) return fault("its ifRemoved must be an object, such as { upsert: 'create' }");
  const { updateMany, ...options } = given;
  if (updateMany !== undefined) fault('remove ifRemoved.updateMany: an update by filter skips a removed document');
  unknownOptions(options, ['upsert'], 'ifRemoved').forEach(fault);
  const { upsert = 'refuse' } = options;
  if (upsert !== 'refuse' && upsert !== 'create') return fault("its ifRemoved.upsert must be 'refuse' or 'create'");
  return { upsert };
}

const fieldFault = (collection: string, faults: string[]) => (path: readonly string[], problem: string) =>
  faults.push(`collection ${JSON.stringify(collection)}, field ${path.join('.')}: ${problem}`);

const isFlag = (value: unknown): value is boolean | undefined => value === undefined || typeof value === 'boolean';

const isJudge = (value: unknown): value is Judge => typeof value === 'function';

const isMigrate = (value: unknown): value is CollectionDefinition['migrate'] => typeof value === 'function';

function definitionsOf(collections: readonly CollectionDefinition[], options: CheckedOptions): Definitions {
  const byName = new Map(collections.map((definition) => [definition.name, definition]));
  const sorted = withIndexOfRoles(options.roles, indexesOf(collections));
  return {
    collections,
    indexes: [
      ...withIndexesOfExpiry(collections, withCountsMarked(collections, sorted)),
      ...collections.flatMap(textIndexOf),
      ...collections.flatMap(incompleteIndexOf),
    ],
    get: (name) => byName.get(name),
    ...options,
    isDefined(name, path) {
      let field: FieldDefinition | undefined = { kind: 'map', fields: byName.get(name)?.fields ?? {} };
      for (const key of path) {
        if (field?.kind === 'json' || field?.kind === 'setOf') return true;
        if (field?.kind === 'map') field = fieldAt(field.fields, key);
        else field = field?.kind === 'mapOf' ? field.of : undefined;
      }
      return field !== undefined;
    },
    isCounter: (name, path) => fieldBelow(rootOf(byName.get(name)), path)?.kind === 'counter',
    checkDocument(name, values, argument) {
      const definition = byName.get(name);
      return definition === undefined ? values : checkFields(definition.fields, values, argument);
    },
    checkUpdate(name, operation, argument) {
      const definition = byName.get(name);
      return definition === undefined ? operation : checkOperation(definition, operation, argument);
    },
  };
}

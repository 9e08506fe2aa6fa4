/** Derives the definitions of collections from Better Auth's options. */
import type { BetterAuthOptions } from 'better-auth';
import { DefinitionError } from '../../common/errors.ts';
import { isRecord } from '../../common/is-record.ts';
import { suggestion } from '../../definitions/check-conditions.ts';
import type { FieldDefinition, OnRemove } from '../../definitions/definitions.ts';
import { boolean, dateTime, float, list, reference, string } from '../../definitions/field-language.ts';
import { type CollectionSource, collection } from '../../definitions/language.ts';
import { serialsCollection } from '../../replica/values/collections.ts';
import type { AuthCollections, AuthRules } from './collection-types.ts';
import {
  type Column,
  columnBy,
  creationColumnOf,
  hasSerialIds,
  type Model,
  type Models,
  modelAt,
  modelsOf,
} from './models.ts';
import { personFieldsOf } from './persons.ts';

/** Other models outlive their `expiresAt`: an expired key still verifies the tokens that it signed. */
const expiringModels = ['session', 'verification', 'invitation', 'deviceCode', 'oauthAccessToken', 'oauthRefreshToken'];

/** Each row has these from its start. A required field that came later would make the older rows incomplete. */
const firstColumns = [
  'name',
  'email',
  'emailVerified',
  'slug',
  'status',
  'createdAt',
  'expiresAt',
  'userId',
  'organizationId',
];

/** Better Auth looks accounts up without declaring an index. A second membership would outlast a member's removal. */
const addedIndexes = new Map<string, Model['indexes']>([
  ['account', [{ fields: ['accountId', 'providerId'] }]],
  ['member', [{ fields: ['organizationId', 'userId'], unique: true }]],
]);

const removalsByAction = new Map<string, OnRemove>([
  ['cascade', 'removeDependents'],
  ['set null', 'clear'],
]);

/**
 * The collections that Better Auth needs with these options, to spread into `defineCollections`.
 * @param rules by collection; without one, only the admin reads it
 * @throws {DefinitionError} @throws {ConfigurationError}
 */
export function authCollections<const Options extends BetterAuthOptions>(
  options: Options,
  rules?: { readonly [Name in keyof AuthCollections<NoInfer<Options>>]?: AuthRules },
): AuthCollections<Options>;
export function authCollections(
  options: BetterAuthOptions,
  rules: Readonly<Record<string, AuthRules | undefined>> = {},
): object {
  if (!isRecord(options) || 'handler' in options)
    throw new DefinitionError('authCollections takes the options that you give to betterAuth, such as auth.options');
  return sourcesOf(options, rules);
}

export function sourcesOf(
  options: BetterAuthOptions,
  rules: Readonly<Record<string, AuthRules | undefined>> = {},
): Readonly<Record<string, CollectionSource>> {
  const models = modelsOf(options);
  const readable = [...models.values()].filter(({ isSecret }) => !isSecret);
  checkKeys(
    rules,
    readable.map((model) => model.collection),
    'rules',
  );
  const sources: Record<string, CollectionSource> = {};
  if (hasSerialIds(options))
    sources[serialsCollection] = collection(
      'BetterAuthSerial',
      { last: float() },
      { api: false, plural: 'betterAuthSerials' },
    );
  for (const model of models.values()) {
    if (Object.hasOwn(sources, model.collection))
      throw new DefinitionError(`authCollections: ${model.collection} is taken: give ${model.key} another modelName`);
    sources[model.collection] = sourceOf(model, models, rules[model.collection] ?? {});
  }
  return sources;
}

function checkKeys(given: unknown, known: readonly string[], path: string): void {
  if (!isRecord(given))
    throw new DefinitionError(`authCollections: ${path} must be an object with ${known.join(', ')}`);
  const other = Object.keys(given).find((key) => !known.includes(key));
  if (other !== undefined)
    throw new DefinitionError(`authCollections: ${path} cannot have ${other}: ${suggestion(other, known)}`);
}

function sourceOf(model: Model, models: Models, rules: AuthRules): CollectionSource {
  const { read = [], history = [], fields: fieldRules = {} } = rules;
  const fields = Object.fromEntries(
    model.columns.map((column) => [column.field, fieldOf(column, model, models, fieldRules[column.field])]),
  );
  checkKeys(rules, ['read', 'history', 'fields'], `rules.${model.collection}`);
  checkKeys(fieldRules, Object.keys(fields), `rules.${model.collection}.fields`);
  const compound = [...model.indexes, ...(addedIndexes.get(model.key) ?? [])].filter((one) => one.fields.length > 1);
  const namesOf = (index: Model['indexes'][number]) => index.fields.map((key) => columnBy(model, 'key', key).field);
  return {
    type: model.type,
    // GraphQL reserves names with the prefix of secret collections.
    ...(model.isSecret && { plural: `all${model.type}` }),
    fields: { ...fields, ...personFieldsOf(model, models) },
    indexes: [...compound.filter(({ unique }) => !unique).map(namesOf), ...creationIndexesOf(model)],
    unique: compound.filter(({ unique }) => unique).map(namesOf),
    api: !model.isSecret,
    access: { read, history },
  };
}

/** They serve the lists without `sortBy` that can be long. The rows of one user are few enough to sort. */
function creationIndexesOf(model: Model): readonly (readonly string[])[] {
  const created = creationColumnOf(model);
  if (created === undefined) return [];
  const groups = model.columns.filter(({ target }) => target !== undefined && target !== 'user');
  const wanted = [...(created.attributes.index ? [] : [[created]]), ...groups.map((group) => [group, created])];
  const declared = new Set(model.indexes.map(({ fields }) => fields.join()));
  return wanted
    .filter((columns) => !declared.has(columns.map(({ key }) => key).join()))
    .map((columns) => columns.map(({ field }) => field));
}

function fieldOf(column: Column, model: Model, models: Models, rules: AuthRules['read']): FieldDefinition {
  const { key, attributes } = column;
  const read = rules ?? (attributes.returned === false && !model.isSecret ? [] : undefined);
  if (attributes.type === 'string[]') return list(string(), { read });
  if (attributes.type === 'number[]') return list(float(), { read });
  const own = model.indexes.filter(({ fields }) => fields.length === 1 && fields[0] === key);
  const isFirst = firstColumns.includes(key) || (model.key === 'member' && key === 'role');
  const options = {
    read,
    required: !model.isSecret && isFirst && attributes.required === true,
    index: attributes.index || attributes.references !== undefined || own.length > 0 || undefined,
    unique: attributes.unique || own.some(({ unique }) => unique),
  };
  if (column.target !== undefined) {
    const target = modelAt(models, column.target);
    const hasReverse = !model.isSecret && model.columns.find((one) => one.target === target.key) === column;
    const onRemove = removalsByAction.get(attributes.references?.onDelete ?? 'cascade');
    return reference(target.collection, { ...options, onRemove, reverse: hasReverse ? model.collection : undefined });
  }
  if (attributes.type === 'date')
    return dateTime({ ...options, expires: key === 'expiresAt' && expiringModels.includes(model.key) });
  if (attributes.type === 'number') return float(options);
  return attributes.type === 'boolean' ? boolean(options) : string(options);
}

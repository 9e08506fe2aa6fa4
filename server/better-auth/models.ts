/** Says in which collection and field each of Better Auth's models and columns is stored. */
import type { BetterAuthOptions } from 'better-auth';
import { type DBFieldAttribute, getAuthTables } from 'better-auth/db';
import { BadUserInputError, ConfigurationError } from '../../common/errors.ts';
import { reservedFields } from '../../definitions/names.ts';
import { secretPrefix } from '../../replica/values/collections.ts';

export interface Column {
  /** The name in Better Auth's code, such as `userId`. */
  readonly key: string;
  /** The name in rows, which the options can change. */
  readonly name: string;
  /** The name in documents. That of a reference lacks the `Id`, which GraphQL adds again. */
  readonly field: string;
  /** The key of the model whose id the column holds. */
  readonly target: string | undefined;
  readonly attributes: DBFieldAttribute;
}

export interface Model {
  /** The name in Better Auth's code, such as `user`. */
  readonly key: string;
  readonly collection: string;
  readonly type: string;
  readonly isSecret: boolean;
  /** Whether ids are numbers. Documents store them as text all the same. */
  readonly isSerial: boolean;
  readonly columns: readonly Column[];
  readonly indexes: NonNullable<Table['indexes']>;
}

/** By key. */
export type Models = ReadonlyMap<string, Model>;

type Tables = ReturnType<typeof getAuthTables>;
type Table = Tables[string];

/** Any other model is secret, as an unknown plugin may keep keys in it. */
const readableModels = ['user', 'organization', 'member', 'invitation', 'team', 'teamMember', 'organizationRole'];

export const hasSerialIds = (options: BetterAuthOptions): boolean =>
  options.advanced?.database?.generateId === 'serial';

const idColumn: Column = { key: 'id', name: 'id', field: '_id', target: undefined, attributes: { type: 'string' } };

/** @throws {ConfigurationError} */
export function modelsOf(options: BetterAuthOptions): Models {
  if (options.secondaryStorage)
    throw new ConfigurationError(['secondaryStorage: leave it out, as Tideline must see each session end']);
  const tables = getAuthTables(options);
  const isSerial = hasSerialIds(options);
  return new Map(Object.entries(tables).map(([key, table]) => [key, modelOf(key, table, tables, isSerial)]));
}

function modelOf(key: string, table: Table, tables: Tables, isSerial: boolean): Model {
  const singular = table.modelName.replace(/s$/, '');
  const type = singular.replace(/(?:^|_)(.)/g, (_, letter: string) => letter.toUpperCase());
  const isSecret = !readableModels.includes(key);
  return {
    key,
    collection: `${isSecret ? secretPrefix : ''}${singular}s`,
    type: isSecret ? `BetterAuth${type}` : type,
    isSecret,
    isSerial,
    columns: columnsOf(table, tables),
    indexes: table.indexes ?? [],
  };
}

function columnsOf({ fields }: Table, tables: Tables): readonly Column[] {
  const named = Object.entries(fields)
    .filter(([key]) => key !== idColumn.key)
    .map(([key, attributes]) => ({ key, name: attributes.fieldName || key, attributes }));
  const taken = new Set([...reservedFields, ...named.map(({ name }) => name)]);
  return named.map((column) => {
    const target = targetOf(column.attributes, tables);
    const short = column.name.replace(/(?<=.)(?:Id|_id)$/, '');
    return { ...column, target, field: target === undefined || taken.has(short) ? column.name : short };
  });
}

function targetOf({ references, type }: DBFieldAttribute, tables: Tables): string | undefined {
  if (references?.field !== idColumn.key || (type !== 'string' && type !== 'number')) return undefined;
  if (Object.hasOwn(tables, references.model)) return references.model;
  return Object.keys(tables).find((key) => tables[key]?.modelName === references.model);
}

/** @throws {BadUserInputError} */
export function modelAt(models: Models, key: string): Model {
  const model = models.get(key);
  if (model === undefined) throw new BadUserInputError('model', `Better Auth has no model ${key}: add its plugin`);
  return model;
}

/** @throws {BadUserInputError} */
export function columnBy(model: Model, by: 'key' | 'name', text: string): Column {
  const column = text === idColumn.key ? idColumn : model.columns.find((one) => one[by] === text);
  if (column === undefined) throw new BadUserInputError(text, `is no field of ${model.key}: add it to the options`);
  return column;
}

export const holdsId = (column: Column): boolean => column === idColumn || column.target !== undefined;

export const creationColumnOf = ({ columns }: Model): Column | undefined =>
  columns.find(({ key, attributes }) => key === 'createdAt' && attributes.type === 'date');

const restricts = ({ attributes }: Column): boolean =>
  ['restrict', 'no action'].includes(attributes.references?.onDelete ?? 'cascade');

/** The foreign keys that keep a row of the target from being deleted. */
export const restrictionsOn = (models: Models, target: Model): readonly { model: Model; column: Column }[] =>
  [...models.values()].flatMap((model) =>
    model.columns.filter((one) => one.target === target.key && restricts(one)).map((column) => ({ model, column })),
  );

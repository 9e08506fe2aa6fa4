/** Shows definitions as JSON, to programs that do not have the definitions file. Rules and code are never shown. */
import { storedPath } from '../replica/query/filters/fields.ts';
import { jsonFromValue } from '../replica/values/json.ts';
import { formatKeypath, type Path } from '../replica/values/keypath.ts';
import { membersOf } from '../replica/values/sets.ts';
import type { Value } from '../replica/values/value.ts';
import type {
  CollectionDefinition,
  Definitions,
  FieldDefinition,
  FieldDefinitions,
  ServerValue,
} from './definitions.ts';
import type { ShownDefinition, ShownField, ShownFields, ShownServerValue } from './shown-types.ts';
import { ignoresCase, uniqueKeysOf } from './unique-keys.ts';
import { fieldBelow, rootOf } from './values.ts';

export function shownDefinition(definition: CollectionDefinition, { indexes }: Definitions): ShownDefinition {
  const { name, type, description, fields, unique = [], search = [] } = definition;
  const keypath = (path: Path) => formatKeypath(storedPath(path));
  const isDefined = (path: Path) => fieldBelow(rootOf(definition), storedPath(path)) !== undefined;
  const spelled = indexes
    .filter((index) => index.collection === name)
    .filter((index) => index.fields.every(({ path }) => path.length > 0 && isDefined(path)))
    .map((index) => index.fields.map(({ path }) => keypath(path)));
  const caseless = uniqueKeysOf(definition).filter((key) => key.fields.some(ignoresCase));
  return {
    type,
    ...given({ description }),
    fields: shownFields(fields, [], optionsOf),
    indexes: [...new Map(spelled.map((index) => [JSON.stringify(index), index])).values()],
    unique: unique.map((key) => key.map(keypath)),
    ...(caseless.length > 0 && { ignoreCase: caseless.map((key) => key.fields.map(({ path }) => keypath(path))) }),
    search: search.map(keypath),
    strict: definition.strict ?? false,
    api: definition.api ?? true,
    ...(definition.migrate && { migrate: true }),
  };
}

type Details = (field: FieldDefinition) => Partial<ShownField>;

/**
 * @param hidden keypaths that begin at these fields
 * @param details what is shown of a field besides its name and its kind
 */
export const shownFields = (fields: FieldDefinitions, hidden: readonly Path[], details?: Details): ShownFields =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([name, field]) => {
      const below = hidden.filter(([key]) => key === name).map((path) => path.slice(1));
      return below.some(({ length }) => length === 0) ? [] : [[name, shownField(field, below, details)]];
    }),
  );

const shownField = (field: FieldDefinition, hidden: readonly Path[], details: Details | undefined): ShownField => ({
  kind: field.kind,
  ...given({ renamed: field.renamed, interimNames: field.interimNames }),
  ...('values' in field && { values: field.values }),
  ...('of' in field && { of: shownField(field.of, [], details) }),
  ...('fields' in field && { fields: shownFields(field.fields, hidden, details) }),
  ...details?.(field),
});

function optionsOf(field: FieldDefinition): Partial<ShownField> {
  const { description, deprecated, required } = field;
  const common = given({ description, deprecated, required });
  if (field.kind === 'map' || field.kind === 'mapOf') return common;
  if (field.kind === 'list') return { ...common, ...given({ default: jsonOf(field.default) }) };
  if (field.kind === 'setOf') return { ...common, ...given({ default: jsonOf(membersOf(field.default ?? null)) }) };
  const { unique, collation, expires, scale, minLength, maxLength, format, pattern, serverValue } = field;
  return {
    ...common,
    ...given({ default: jsonOf(field.default), min: jsonOf(field.min), max: jsonOf(field.max) }),
    ...given({
      unique: unique && true,
      collation,
      expires,
      scale,
      minLength,
      maxLength,
      format,
      pattern: pattern?.toString(),
    }),
    ...(serverValue && { serverValue: shownServerValue(serverValue) }),
    ...(field.kind === 'reference' &&
      given({ to: field.to, reverse: field.reverse, onRemove: field.onRemove, mustExist: field.mustExist })),
  };
}

function shownServerValue({ on, source }: ServerValue): ShownServerValue {
  if (source.kind === 'claim') return { on, source: 'claim', claim: formatKeypath(source.path) };
  return source.kind === 'now' ? { on, source: 'now' } : { on, source: 'sequence', per: source.per };
}

const jsonOf = (value: Value | undefined) => (value === undefined ? undefined : jsonFromValue(value));

type Given<Members> = { [Key in keyof Members]?: Exclude<Members[Key], undefined> };

/** The cast holds because only the undefined members are left out. */
const given = <Members extends object>(members: Members) =>
  Object.fromEntries(Object.entries(members).filter(([, value]) => value !== undefined)) as Given<Members>;

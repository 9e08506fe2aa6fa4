/**
 * Adds the input types of a collection: documents, filters, orders, increments and members. Omits a map's type that
 * would have no fields.
 */

import type { InputRefShape } from '@pothos/core';
import { type ComparedType, testsOf, typesByKind } from '../../definitions/comparisons.ts';
import type { CollectionDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { firstName, idNameOf, nestedType, shownNames, storedKey } from '../../definitions/names.ts';
import { defaultsOf } from '../../definitions/required.ts';
import { isServerSet } from '../../definitions/server-fields.ts';
import { definedFields, fieldAt, hasItems, holds, referenceIn } from '../../definitions/values.ts';
import { type MemberChange, takesChange } from '../../resolvers/member-operations.ts';
import { unconverted } from '../../resolvers/typed/inputs.ts';
import { filterDescriptions } from '../builder/arguments.ts';
import type { Builder, InputFields } from '../builder/builder.ts';
import { fieldDescription } from './field-descriptions.ts';
import type { SharedTypes } from './shared-types.ts';

type Fields = Readonly<Record<string, FieldDefinition>>;
type InputType = ComparedType | 'JSON' | 'Direction' | InputRefShape<NonNullable<unknown>>;

interface InputField {
  readonly name: string;
  readonly type: (t: InputFields) => InputType;
  readonly description: string;
  readonly deprecationReason: string | undefined;
  readonly required: boolean;
  readonly extensions?: { readonly secondNameOf: string };
}

/**
 * Fields of an input type.
 * @param describe receives the field, and its name in backquotes
 * @param typeOf returns undefined for a field to be left out
 */
function inputFields(
  type: string,
  fields: Fields,
  describe: (field: FieldDefinition, name: string) => string,
  typeOf: (field: FieldDefinition, nested: string) => InputField['type'] | undefined,
  optionsOf: (field: FieldDefinition) => Partial<InputField> = () => ({}),
): readonly InputField[] {
  return Object.entries(fields).flatMap(([key, field]) => {
    const fieldType = typeOf(field, nestedType(type, firstName(key, field)));
    if (fieldType === undefined) return [];
    return shownNames(key, field).map(({ name, deprecated }) => ({
      name,
      type: fieldType,
      description: describe(field, `\`${name}\``),
      deprecationReason: deprecated,
      required: false,
      ...optionsOf(field),
    }));
  });
}

/** The members of a write, with `roomId` after the reference `room`. */
const withIdNames = (fields: Fields, members: readonly InputField[]): readonly InputField[] =>
  members.flatMap((member) => {
    const field = fieldAt(fields, storedKey(fields, member.name));
    const name = field && idNameOf(member.name, field);
    if (name === undefined) return [member];
    const description = `The same as \`${member.name}\`.`;
    return [member, { ...member, name, description, extensions: { secondNameOf: member.name } }];
  });

const exposed = (t: InputFields, fields: readonly InputField[]) =>
  Object.fromEntries(fields.map(({ name, type, ...described }) => [name, t.field({ type: type(t), ...described })]));

/** The input type of a map; undefined if it would have no fields. */
function mapInput(builder: Builder, name: string, description: string, fields: readonly InputField[], isOneOf = false) {
  if (fields.length === 0) return undefined;
  const ref = builder.inputType(name, { description, isOneOf, fields: (t) => exposed(t, fields) });
  return () => ref;
}

/** Adds `PersonInput`. */
export function documentInput(builder: Builder, definition: CollectionDefinition, types: SharedTypes) {
  const { type, fields } = definition;
  const description =
    'What an upsert may carry. A counter is not among it: it starts at 0 and is changed by `increment`. In an update, `_id` here, or a field both here and in `remove`, is BAD_USER_INPUT.';
  return addInput(builder, definition, `${type}Input`, description, documentFields(type, fields, types));
}

/** Adds `PersonCreateInput`. With `migrate`, no field is non-null: the function may fill what an old app lacks. */
export function creationInput(builder: Builder, definition: CollectionDefinition, types: SharedTypes) {
  const { name, type, fields, migrate } = definition;
  const own = migrate ? documentFields(type, fields, types) : creationFields(builder, type, fields, types);
  return addInput(builder, definition, types.of(name).names.createInput, 'The fields of a new document.', own);
}

/** A renamed field may be given by any of its names, and GraphQL deprecates no input that must be given. */
const mustBeGiven = (field: FieldDefinition): boolean =>
  field.required === true &&
  shownNames('', field).every(({ deprecated }) => deprecated === undefined) &&
  defaultsOf({ field }) === undefined;

const creationFields = (builder: Builder, type: string, fields: Fields, types: SharedTypes): readonly InputField[] =>
  withIdNames(
    fields,
    inputFields(
      type,
      fields,
      valueDescription,
      (field, nested) => {
        if (field.kind !== 'map' || !definedFields(field).some((member) => mustBeGiven(member.field)))
          return valueType(field, nested, types);
        const own = creationFields(builder, nested, field.fields, types);
        return mapInput(builder, types.takeName(`${nested}CreateInput`), fieldDescription(field), own);
      },
      // GraphQL cannot demand one of a reference's two names, so the write does.
      (field) => ({ required: mustBeGiven(field) && referenceIn(field) === undefined }),
    ),
  );

function addInput(
  builder: Builder,
  { migrate }: CollectionDefinition,
  name: string,
  description: string,
  own: readonly InputField[],
) {
  return builder.inputType(name, {
    description,
    fields: (t) => ({
      _id: t.id({ description: 'The id in the collection, 1 to 256 bytes. Without it, one is generated.' }),
      ...(migrate && {
        [unconverted]: t.field({
          type: 'JSON',
          description: 'Values of a former kind, which `migrate` converts.',
          deprecationReason: 'The server fills it for old clients: leave it out.',
          extensions: { isUnconverted: true },
        }),
      }),
      ...exposed(t, own),
    }),
  });
}

const documentFields = (type: string, fields: Fields, types: SharedTypes): readonly InputField[] =>
  withIdNames(
    fields,
    inputFields(type, fields, valueDescription, (field, nested) => valueType(field, nested, types)),
  );

function valueDescription(field: FieldDefinition): string {
  if (field.kind === 'attachment') return field.description ?? "An attachment's id.";
  return field.kind === 'reference'
    ? `The \`_id\` of a document of \`${field.to}\`, or its global \`id\`.`
    : fieldDescription(field);
}

function valueType(field: FieldDefinition, nested: string, types: SharedTypes): InputField['type'] | undefined {
  if (isServerSet(field)) return undefined;
  switch (field.kind) {
    case 'enumeration':
      return () => types.enumeration(field);
    case 'json':
    case 'mapOf':
      return () => 'JSON';
    case 'attachment':
    case 'reference':
      return () => 'ID';
    case 'counter':
      return undefined;
    case 'map': {
      const own = documentFields(nested, field.fields, types);
      if (own.length === 0) return undefined;
      const ref = types.once(`${nested}Input`, fieldDescription(field), (t) => exposed(t, own));
      return () => ref;
    }
    case 'list':
    case 'setOf': {
      const item = valueType(field.of, nested, types);
      return item && ((t) => t.listRef(item(t)));
    }
    default: {
      const type = typesByKind[field.kind];
      return () => type;
    }
  }
}

/** Adds `PersonFilter`. */
export function addFilter(builder: Builder, definition: CollectionDefinition, types: SharedTypes): void {
  const { name, type, fields, referencedBy = [] } = definition;
  const own = filterFields(builder, type, fields, types);
  const ref = types.of(name).filter;
  builder.inputType(ref, {
    description: 'All given members must hold; without any, all documents match.',
    fields: (t) => ({
      _id: t.field({ type: types.idFilter, description: 'Compares the `_id`.' }),
      ...exposed(t, own),
      ...Object.fromEntries(
        referencedBy.map((reverse) => [
          reverse.name,
          t.field({
            type: types.referencesFilter(reverse.collection),
            description: `Asks about the documents in \`${reverse.name}\`.`,
          }),
        ]),
      ),
      and: t.field({ type: [ref], description: filterDescriptions.and }),
      or: t.field({ type: [ref], description: filterDescriptions.or }),
      not: t.field({ type: ref, description: filterDescriptions.not }),
    }),
  });
}

const filterFields = (builder: Builder, type: string, fields: Fields, types: SharedTypes): readonly InputField[] =>
  inputFields(type, withIdFields(fields), filterDescription, (field, nested) => {
    if (field.kind === 'map') {
      const own = filterFields(builder, nested, field.fields, types);
      return mapInput(builder, `${nested}Filter`, 'All given members must hold; at least one is required.', own);
    }
    const filter = field.kind === 'reference' ? types.referenceFilter(field.to) : types.filterOf(field);
    return filter && (() => filter);
  });

/** Each reference, or set of references, is followed by the field that shows its ids. */
const withIdFields = (fields: Fields): Fields =>
  Object.fromEntries(
    Object.entries(fields).flatMap(([key, field]): readonly [string, FieldDefinition][] => [
      [key, field],
      ...shownNames(key, field).flatMap(({ name, deprecated }): [string, FieldDefinition][] => {
        const idName = idNameOf(name, field);
        const ids: FieldDefinition = hasItems(field) ? { kind: 'setOf', of: { kind: 'id' } } : { kind: 'id' };
        return idName === undefined ? [] : [[idName, { ...ids, deprecated }]];
      }),
    ]),
  );

const filterDescription = (field: FieldDefinition, name: string): string =>
  hasItems(field) ? `Tests the items of the ${field.kind === 'list' ? 'list' : 'set'} ${name}.` : `Compares ${name}.`;

/** Adds `PersonOrder`. */
export function addOrder(builder: Builder, { name, type, fields }: CollectionDefinition, types: SharedTypes): void {
  const own = orderFields(builder, type, fields);
  builder.inputType(types.of(name).order, {
    description: 'One field each; earlier ones come first.',
    isOneOf: true,
    fields: (t) => ({
      _id: t.field({ type: 'Direction', description: 'Sorts by the `_id`.' }),
      ...exposed(t, own),
    }),
  });
}

const orderFields = (builder: Builder, type: string, fields: Fields): readonly InputField[] =>
  inputFields(type, fields, orderDescription, (field, nested) => {
    if (field.kind === 'map') {
      return mapInput(builder, `${nested}Order`, 'One field.', orderFields(builder, nested, field.fields), true);
    }
    return !hasItems(field) && testsOf(field) !== undefined ? () => 'Direction' : undefined;
  });

const orderDescription = (_: FieldDefinition, name: string): string => `Sorts by ${name}.`;

const incrementsDescription = 'Counters, with the numbers to add to them. Concurrent increments add up.';

/** Adds `PersonIncrement`; undefined if there is no counter. */
export const documentIncrement = (builder: Builder, { type, fields }: CollectionDefinition) =>
  mapInput(builder, `${type}Increment`, incrementsDescription, incrementFields(builder, type, fields))?.();

const incrementFields = (builder: Builder, type: string, fields: Fields): readonly InputField[] =>
  inputFields(type, fields, incrementDescription, (field, nested) => {
    if (field.kind === 'map') {
      const own = incrementFields(builder, nested, field.fields);
      return mapInput(builder, `${nested}Increment`, incrementsDescription, own);
    }
    if (!holds(field, 'counter')) return undefined;
    return () => (field.kind === 'mapOf' ? 'JSON' : 'Float');
  });

function incrementDescription({ kind }: FieldDefinition, name: string): string {
  if (kind === 'mapOf') return `The numbers to add, in the shape of ${name}. A missing key starts at 0.`;
  return kind === 'map' ? `Counters within ${name}.` : `The number to add to ${name}; it may be negative.`;
}

const membersDescriptions: Readonly<Record<MemberChange, string>> = {
  add: 'Sets, with the members to add. An addition wins over a concurrent `discard`.',
  discard: 'Sets and maps with any keys, with the members or keys to take out.',
};

/** Adds `PersonAdd` or `PersonDiscard`; undefined if no field takes that change. */
export function documentMembers(
  builder: Builder,
  definition: CollectionDefinition,
  change: MemberChange,
  types: SharedTypes,
) {
  const inputOf = (type: string, fields: Fields): (() => InputRefShape<NonNullable<unknown>>) | undefined => {
    const own = inputFields(type, fields, membersDescription, (field, nested) => {
      if (field.kind === 'map') return inputOf(nested, field.fields);
      if (!takesChange(change, field)) return undefined;
      return field.kind === 'setOf' ? valueType(field, nested, types) : (t) => t.listRef('String');
    });
    if (own.length === 0) return undefined;
    return mapInput(
      builder,
      types.takeName(nestedType(type, change)),
      membersDescriptions[change],
      withIdNames(fields, own),
    );
  };
  return inputOf(definition.type, definition.fields)?.();
}

const membersDescription = ({ kind }: FieldDefinition, name: string): string =>
  kind === 'map' ? `Within ${name}.` : `${kind === 'setOf' ? 'Members' : 'Keys'} of ${name}.`;

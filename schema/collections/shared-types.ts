/**
 * GraphQL types that several collections use: those of each collection, which others may refer to, filters of single
 * values, and enumerations.
 */

import type { EnumRef, InputFieldMap, InputRefShape } from '@pothos/core';
import { invariant } from '../../common/invariant.ts';
import type { ApiNames } from '../../definitions/api-names.ts';
import {
  type ComparedType,
  isComparedKind,
  testsByType,
  testsOfEnumerations,
  typesByKind,
} from '../../definitions/comparisons.ts';
import type { CollectionDefinition, EnumerationDefinition, FieldDefinition } from '../../definitions/definitions.ts';
import { filterType, listFilterType, mapFilterType } from '../../definitions/names.ts';
import { hasItems } from '../../definitions/values.ts';
import type { Connection } from '../../resolvers/documents.ts';
import type { TypedDocument } from '../../resolvers/nodes.ts';
import type { TypedInput } from '../../resolvers/typed/filters.ts';
import { modeDescription } from '../builder/arguments.ts';
import type { Builder, InputFields } from '../builder/builder.ts';
import type { Shown } from '../builder/shown.ts';

type FilterRef = InputRefShape<NonNullable<unknown>>;
type Enumeration = EnumRef<Builder['$inferSchemaTypes'], string, string>;

interface Filters {
  readonly value: FilterRef;
  readonly list: FilterRef;
  readonly map: FilterRef;
}

/** What each filter compares, for its description. */
const subjects: Readonly<Record<ComparedType, string>> = {
  String: 'a text, by code point or by its collation; upper and lower case differ unless `mode` is INSENSITIVE',
  Int: 'a whole number',
  Int64: 'an integer of 64 bits',
  UInt64: 'an integer of 64 bits that is not negative',
  Float: 'a number',
  Decimal: 'a decimal number by its value, so that 1.5 equals 1.50',
  Boolean: 'true and false',
  ID: 'an id',
  Date: 'a day; the earlier one is less',
  DateTime: 'an instant; the earlier one is less',
};

const descriptions = {
  eq: 'Equal.',
  ne: 'Not equal, and not absent.',
  gt: 'Greater.',
  gte: 'Greater or equal.',
  lt: 'Less.',
  lte: 'Less or equal.',
  in: 'Equal to one of these.',
  startsWith: 'The text starts with this.',
  contains: 'The text contains this.',
  exists: 'Whether the field is present; null is present.',
};

/** The types of a collection that others may use before they are added to the schema. */
function typesOf(builder: Builder, definition: CollectionDefinition, names: ApiNames) {
  const { name, type } = definition;
  const document = builder.objectRef<TypedDocument>(type);
  const shown: Shown = {
    view: 'typed',
    type: document,
    of: (stored): TypedDocument => ({ definition, document: stored }),
  };
  return {
    names: names.derived(name),
    hasSearch: definition.search !== undefined,
    document,
    shown,
    connection: builder.objectRef<Connection>(`${type}Connection`),
    filter: builder.inputRef<TypedInput>(`${type}Filter`),
    order: builder.inputRef<TypedInput>(`${type}Order`),
  };
}

export type CollectionTypes = ReturnType<typeof typesOf>;

export class SharedTypes {
  readonly #builder: Builder;
  readonly #names: ApiNames;
  readonly #collections: ReadonlyMap<string, CollectionTypes>;
  readonly #filters: Readonly<Record<ComparedType, Filters>>;
  /** Of maps whose values cannot be compared. */
  readonly #mapOfJson: FilterRef;
  readonly #inputs = new Map<string, FilterRef>();
  readonly #enumerations = new Map<string, { readonly type: Enumeration; readonly filters: Filters }>();

  /** @param builtIn adds the filters of built-in types, `builder` all else */
  constructor(builder: Builder, builtIn: Builder, collections: readonly CollectionDefinition[], names: ApiNames) {
    this.#builder = builder;
    this.#names = names;
    this.#collections = new Map(
      collections.map((definition) => [definition.name, typesOf(builder, definition, names)]),
    );
    const filters = (type: ComparedType) => addFilters(builtIn, type, type, subjects[type], testsByType[type]);
    this.#filters = {
      String: filters('String'),
      Int: filters('Int'),
      Int64: filters('Int64'),
      UInt64: filters('UInt64'),
      Float: filters('Float'),
      Decimal: filters('Decimal'),
      Boolean: filters('Boolean'),
      ID: filters('ID'),
      Date: filters('Date'),
      DateTime: filters('DateTime'),
    };
    this.#mapOfJson = addMapFilter(builtIn, 'JSON', 'JSON', ['exists']);
  }

  get idFilter(): FilterRef {
    return this.#filters.ID.value;
  }

  /** @param name of a defined collection */
  of(name: string): CollectionTypes {
    const types = this.#collections.get(name);
    invariant(types !== undefined, 'references lead to defined collections');
    return types;
  }

  /** The name for a type that only some collections have. It yields to the names of definitions. */
  takeName(wanted: string): string {
    return this.#names.takeType(wanted);
  }

  enumeration(definition: EnumerationDefinition): Enumeration {
    return this.#enumerationOf(definition).type;
  }

  /** The GraphQL type of the single value that a field stores. */
  valueType(field: FieldDefinition): ComparedType | 'JSON' | Enumeration {
    if (field.kind === 'enumeration') return this.enumeration(field);
    if (field.kind === 'reference') return 'ID';
    return isComparedKind(field.kind) ? typesByKind[field.kind] : 'JSON';
  }

  /** The filter of a field; undefined if its values cannot be compared. */
  filterOf(field: FieldDefinition): FilterRef | undefined {
    if (field.kind === 'mapOf') return this.#filtersOf(field.of)?.map ?? this.#mapOfJson;
    if (field.kind === 'setOf' && field.of.kind === 'reference') return this.#filters.ID.list;
    if (hasItems(field)) return this.#filtersOf(field.of)?.list;
    return this.#filtersOf(field)?.value;
  }

  /** `ProjectReferenceFilter`: compares a reference, or asks about the document to which it leads. */
  referenceFilter(collection: string): FilterRef {
    const { names, filter } = this.of(collection);
    return this.once(
      names.referenceFilter,
      `Compares the id of a document of \`${collection}\`, or asks about the document. All given members must hold.`,
      (t) => ({
        is: t.field({ type: filter, description: 'The document exists, and this holds for it.' }),
        ...Object.fromEntries(testsByType.ID.map((kind) => [kind, test(t, 'ID', kind)])),
      }),
    );
  }

  /** `NoteReferencesFilter`: asks about the documents that refer to one. */
  referencesFilter(collection: string): FilterRef {
    const { names, filter } = this.of(collection);
    return this.once(
      names.referencesFilter,
      `Asks about documents of \`${collection}\`. All given members must hold.`,
      (t) => ({
        some: t.field({ type: filter, description: 'This holds for at least one of them.' }),
        none: t.field({ type: filter, description: 'This holds for none of them.' }),
      }),
    );
  }

  /** The input type of a name, which the first call adds. */
  once(name: string, description: string, fields: (t: InputFields) => InputFieldMap): FilterRef {
    return this.#inputs.getOrInsertComputed(name, () => this.#builder.inputType(name, { description, fields }));
  }

  #filtersOf(field: FieldDefinition): Filters | undefined {
    if (field.kind === 'enumeration') return this.#enumerationOf(field).filters;
    return isComparedKind(field.kind) ? this.#filters[typesByKind[field.kind]] : undefined;
  }

  #enumerationOf({ name, values }: EnumerationDefinition) {
    const known = this.#enumerations.get(name);
    if (known !== undefined) return known;
    const type = this.#builder.enumType(name, {
      description: `One of ${values.join(', ')}.`,
      values: Object.fromEntries(values.map((value) => [value, { description: `The value \`${value}\`.` }])),
    });
    const filters = addFilters(this.#builder, name, type, `one of the values of ${name}`, testsOfEnumerations);
    const added = { type, filters };
    this.#enumerations.set(name, added);
    return added;
  }
}

function test(t: InputFields, type: ComparedType | 'JSON' | Enumeration, kind: keyof typeof descriptions) {
  const description = descriptions[kind];
  if (kind === 'exists') return t.boolean({ description });
  return kind === 'in' ? t.field({ type: [type], description }) : t.field({ type, description });
}

const mode = (t: InputFields, type: ComparedType | 'JSON' | Enumeration): InputFieldMap =>
  type === 'String' ? { mode: t.field({ type: 'QueryMode', description: modeDescription }) } : {};

/** Adds the filter of a type, and the one of lists of it. */
function addFilters(
  builder: Builder,
  name: string,
  type: ComparedType | Enumeration,
  subject: string,
  tests: readonly (keyof typeof descriptions)[],
): Filters {
  return {
    value: builder.inputType(filterType(name), {
      description: `Compares ${subject}. All given comparisons must hold. If the field is absent, only \`exists: false\` holds.`,
      fields: (t) => ({ ...Object.fromEntries(tests.map((kind) => [kind, test(t, type, kind)])), ...mode(t, type) }),
    }),
    list: builder.inputType(listFilterType(name), {
      description: 'Tests the items of a list. All given comparisons must hold.',
      fields: (t) => ({
        contains: t.field({ type, description: 'The list contains this.' }),
        exists: test(t, type, 'exists'),
        ...mode(t, type),
      }),
    }),
    map: addMapFilter(builder, name, type, tests),
  };
}

const addMapFilter = (
  builder: Builder,
  name: string,
  type: ComparedType | 'JSON' | Enumeration,
  tests: readonly (keyof typeof descriptions)[],
): FilterRef =>
  builder.inputType(mapFilterType(name), {
    description: 'Tests the value at one key of a map. All given comparisons must hold.',
    fields: (t) => ({
      key: t.string({ required: true, description: 'The key.' }),
      ...Object.fromEntries(tests.map((kind) => [kind, test(t, type, kind)])),
      ...mode(t, type),
    }),
  });

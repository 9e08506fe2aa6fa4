/** The deprecated fields of the definitions, and where they show in the schema and in keypaths. */
import {
  type GraphQLNamedType,
  type GraphQLSchema,
  getNamedType,
  isEnumType,
  isInputObjectType,
  isObjectType,
} from 'graphql';
import type { Definitions, FieldDefinition, FieldDefinitions } from '../../definitions/definitions.ts';
import { capitalised, firstName, idField, idsField, nestedType, shownNames } from '../../definitions/names.ts';
import { hasItems, referenceIn } from '../../definitions/values.ts';
import type { DeprecatedField, UseKind } from '../../resolvers/inspection.ts';

export interface Use {
  readonly field: DeprecatedField;
  readonly kind: UseKind;
}

/** The fields of a document or a map, by each of their names. */
export type Names = ReadonlyMap<string, Name>;

interface Name {
  /** Undefined if this name is not deprecated. */
  readonly named: DeprecatedField | undefined;
  /** Undefined unless the field is deprecated under its present name. */
  readonly present: DeprecatedField | undefined;
  readonly within: Names | undefined;
}

const itemOf = (field: FieldDefinition): FieldDefinition => (hasItems(field) ? itemOf(field.of) : field);

export class DeprecatedNames {
  readonly fields: DeprecatedField[] = [];
  /** Only the collections that have some. */
  readonly byCollection = new Map<unknown, Names>();
  readonly typesByCollection = new Map<unknown, string>();
  /** By `Type.member`. */
  readonly usesByMember = new Map<string, Use>();
  /** The input types and enums in whose values one may stand. */
  readonly inputs = new Set<GraphQLNamedType>();
  /** By how the names of their GraphQL types begin. */
  readonly #namesByStem = new Map<string, Names>();

  constructor(definitions: Definitions, schema: GraphQLSchema) {
    for (const { name, type, plural, fields } of definitions.collections) {
      const before = this.fields.length;
      const names = this.#namesOf(name, type, fields, '');
      this.#namesByStem.set(`${capitalised(plural)}Aggregate`, names);
      if (this.fields.length > before) this.byCollection.set(name, names);
      this.typesByCollection.set(name, type);
    }
    if (this.fields.length === 0) return;
    const types = Object.values(schema.getTypeMap());
    for (const type of types) this.#addMembers(type);
    // A filter leads to those of other collections, through references.
    for (let known = -1; known < this.inputs.size;) {
      known = this.inputs.size;
      for (const type of types.filter(isInputObjectType))
        if (Object.values(type.getFields()).some((one) => this.inputs.has(getNamedType(one.type))))
          this.inputs.add(type);
    }
  }

  #namesOf(collection: string, type: string, fields: FieldDefinitions, above: string): Names {
    const names = new Map<string, Name>();
    for (const [key, field] of Object.entries(fields)) {
      const shown = shownNames(key, field).map(({ name, deprecated: reason }) => ({
        name,
        named: reason === undefined ? undefined : { collection, path: above + name, reason },
      }));
      this.fields.push(...shown.flatMap(({ named }) => named ?? []));
      const [item, path] = [itemOf(field), `${above}${field.renamed ?? key}.`];
      const within =
        item.kind === 'map'
          ? this.#namesOf(collection, nestedType(type, firstName(key, field)), item.fields, path)
          : undefined;
      for (const { name, named } of shown) {
        const ofIds = referenceIn(field) ? [field.kind === 'setOf' ? idsField(name) : idField(name)] : [];
        for (const each of [name, ...ofIds]) names.set(each, { named, present: shown[0]?.named, within });
      }
    }
    this.#namesByStem.set(type, names);
    return names;
  }

  #addMembers(type: GraphQLNamedType): void {
    const hasFields = isObjectType(type) || isInputObjectType(type);
    const members = isEnumType(type) ? type.getValues() : hasFields ? Object.values(type.getFields()) : [];
    for (const { name, deprecationReason } of members) {
      // The longest stem counts: `JobSiteFilter` is of the map `site` of `Job`.
      for (let length = deprecationReason == null ? 0 : type.name.length; length > 0; length -= 1) {
        const field = this.#namesByStem.get(type.name.slice(0, length))?.get(name)?.named;
        if (field === undefined) continue;
        const kindOfInput = /^(Filter|Order|Group)/.test(type.name.slice(length)) ? 'FILTERED' : 'WRITTEN';
        this.usesByMember.set(`${type.name}.${name}`, { field, kind: isObjectType(type) ? 'READ' : kindOfInput });
        if (!isObjectType(type)) this.inputs.add(type);
        break;
      }
    }
  }
}

/** Prints the schema that users see with the directives of Apollo Federation 2. */
import { type GraphQLSchema, Kind, type NamedTypeNode, parse, print, printSchema, visit } from 'graphql';
import type { CollectionDefinition, Definitions } from '../definitions/definitions.ts';
import { genericRootFields } from '../definitions/generic-names.ts';
import { appSchema, namesOf, rootsOf } from './app-schema.ts';
import { narrowedSchema } from './narrowed-schema.ts';
import { type EntityKeys, entityKeysOf } from './own-schema.ts';
import { implementsNode } from './types/node.ts';

/**
 * 2.4 is the first version with subscriptions. Composition knows these directives except `@oneOf`; code generators know
 * only that one.
 */
const preamble = `extend schema @link(url: "https://specs.apollo.dev/federation/v2.4", import: ["@key", "@shareable"])

directive @link(url: String!, import: [link__Import]) repeatable on SCHEMA

directive @key(fields: federation__FieldSet!, resolvable: Boolean = true) repeatable on OBJECT | INTERFACE

directive @shareable repeatable on OBJECT | FIELD_DEFINITION

directive @oneOf on INPUT_OBJECT

scalar link__Import

scalar federation__FieldSet`;

export const entityCollections = ({ collections }: Definitions): readonly CollectionDefinition[] =>
  collections.filter(({ api }) => api !== false);

/**
 * Types without a key are shareable, so other subgraphs may have a `PageInfo`, too. Root fields are not: a gateway
 * would send `node` or `upsert` to any of the subgraphs that have them.
 */
export function subgraphSdl(schema: GraphQLSchema, definitions: Definitions): string {
  const shown = withoutOwnFields(appSchema(schema), definitions);
  const roots = new Map(Array.from(rootsOf(shown).keys(), (root) => [root.name, Object.keys(root.getFields()).length]));
  // Without the generated API, an SDL with keys of its own says what the entities are.
  const own: EntityKeys = definitions.api.generated ? new Map() : entityKeysOf(schema);
  const entities = new Set(own.size > 0 ? own.keys() : entityCollections(definitions).map(({ type }) => type));
  const bothKeys = directivesIn('@key(fields: "id") @key(fields: "_id")');
  const storedKey = directivesIn('@key(fields: "_id")');
  const shareable = directivesIn('@shareable');
  // `_entities` cannot find a document by an `id` that is a number, or null.
  const usualKeysOf = (type: string) => (implementsNode(schema.getType(type), namesOf(schema)) ? bothKeys : storedKey);
  const keysOf = (type: string) => {
    const written = own.get(type);
    return written ? directivesIn(written.join(' ')) : usualKeysOf(type);
  };
  // A root type may have had only built-in fields.
  const unlessEmpty = ({ name }: Pick<NamedTypeNode, 'name'>) => (roots.get(name.value) === 0 ? null : undefined);
  const marked = visit(parse(printSchema(shown), { noLocation: true }), {
    OperationTypeDefinition: ({ type }) => unlessEmpty(type),
    ObjectTypeDefinition: (type) =>
      roots.has(type.name.value)
        ? unlessEmpty(type)
        : { ...type, directives: entities.has(type.name.value) ? keysOf(type.name.value) : shareable },
  });
  return `${preamble}\n\n${print(marked)}`;
}

const directivesIn = (text: string) =>
  parse(`type Marked ${text}`).definitions.flatMap(
    (type) => (type.kind === Kind.OBJECT_TYPE_DEFINITION && type.directives) || [],
  );

/** Leaves out the root fields that are not for the supergraph, and the types to which only they lead. */
function withoutOwnFields(schema: GraphQLSchema, { federation }: Definitions): GraphQLSchema {
  const [names, roots] = [namesOf(schema), rootsOf(schema)];
  const builtIn = federation?.builtIn ? [] : genericRootFields;
  return narrowedSchema(schema, {
    description: schema.description ?? '',
    isImplementation: () => true,
    isKept: ({ name }) => entityKeysOf(schema).has(name),
    member: (_, member) => member,
    fields(type, fields) {
      const root = roots.get(type);
      const omitted = root ? ['_service', '_entities', ...builtIn.map((name) => names.builtIn(name, root))] : [];
      return Object.fromEntries(Object.entries(fields).filter(([name]) => !omitted.includes(name)));
    },
  });
}

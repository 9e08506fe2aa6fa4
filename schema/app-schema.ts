/** The schema that users see without the generic API: the app's fields, and the few that any app needs. */

import { type GraphQLFieldConfig, type GraphQLNamedType, type GraphQLSchema, getNamedType } from 'graphql';
import { DefinitionError } from '../common/errors.ts';
import { invariant } from '../common/invariant.ts';
import { memoized } from '../common/memoized.ts';
import { ApiNames } from '../definitions/api-names.ts';
import type { Definitions } from '../definitions/definitions.ts';
import { genericRootFields, genericTypes } from '../definitions/generic-names.ts';
import { enumerationsIn, enumerationTypes, type Root } from '../definitions/names.ts';
import { definedFields } from '../definitions/values.ts';
import { isCustomField } from './extension.ts';
import { type Described, type Fields, mapValues, narrowedSchema } from './narrowed-schema.ts';
import { asDeclared, withDeclaredRoots, withoutGenerated } from './own-schema.ts';

/** The built-in root fields that users keep. */
const forApps: ReadonlySet<string> = new Set([
  ...['node', 'nodes', 'viewer', 'sync', 'presence', 'setPresence'],
  ...['attachment', 'uploadAttachment', 'fetchAttachment', 'attachmentFetch'],
]);

/** An app at a spoke reads `replica` to show the state of its link. */
const keptBy = ({ history, spokes }: Definitions): ReadonlySet<string> =>
  new Set([...forApps, ...(history ? ['history', 'undo'] : []), ...(spokes ? ['replica'] : [])]);

/** Says once what the members of all collections' types have in common. */
const description = `Each collection has the same fields. A document has \`_id\`, its id in the collection, and \`id\`, a global one for caches and
\`node\`; arguments take either. A reference is null if its document is missing or hidden; the field with \`Id\` after its name has the \`_id\`.
Lists are Relay's connections: \`first\` and \`after\` page forward, \`last\` and \`before\` backward, and \`offset\` skips. Ties of \`orderBy\` are
sorted by \`_id\`. A mutation of many needs \`all: true\` if its \`where\` is empty. \`ifUnchangedSince\` refuses a write if the document has
changed since a token. An event of a subscription is \`initial\` if it has the whole result, and \`merged\` counts the events that a slow
reader gets as one. Pass the last \`token\` as \`after\` to resume.`;

/** Ends the description of the whole schema, which the admin sees. `tideline check` looks for it. */
export const narrowedNote = 'Users see a smaller schema, without the generic fields and those of the admin.';

/** Comes before `narrowedNote` if users see no generated field at all. `tideline check` looks for it too. */
export const ownFieldsNote = 'Users can select only the fields of `typeDefs` and `extend`.';

const definitionsOf = new WeakMap<GraphQLSchema, Definitions>();

/** Puts the app's root fields before the built-in ones, and notes what users see of the schema. */
export function prepareForApps(schema: GraphQLSchema, definitions: Definitions): void {
  for (const [type, root] of rootsOf(schema)) {
    const fields = type.getFields();
    for (const name of genericRootFields.map((one) => namesOf(schema).builtIn(one, root))) {
      const field = fields[name];
      delete fields[name];
      if (field !== undefined) fields[name] = field;
    }
  }
  if (definitions.api.generic) return;
  definitionsOf.set(schema, definitions);
  schema.description += definitions.api.generated ? `\n${narrowedNote}` : `\n${ownFieldsNote} ${narrowedNote}`;
  if (!definitions.api.generated && !Object.values(schema.getQueryType()?.getFields() ?? {}).some(isCustomField))
    throw new DefinitionError('api.generated is false, so users would have no query: add one to typeDefs or extend');
}

export const hidesGeneratedApi = (schema: GraphQLSchema): boolean => definitionsOf.get(schema)?.api.generated === false;

/** The schema that users see. It is the given one, unless that hides fields from them or renames its root types. */
export function narrowForUsers(schema: GraphQLSchema): GraphQLSchema {
  const definitions = definitionsOf.get(schema);
  if (definitions === undefined) return withDeclaredRoots(schema);
  const names = namesOf(schema);
  if (!definitions.api.generated) return withoutGenerated(schema, names);
  const roots = rootsOf(schema);
  const isDocument = ({ name }: GraphQLNamedType) => name === names.builtIn('Document');
  const kept = keptBy(definitions);
  const hidden = (root: Root | undefined) =>
    genericRootFields.flatMap((name) => (root === undefined || kept.has(name) ? [] : names.builtIn(name, root)));
  const [repeated, authored] = [repeatedTypes(definitions, names), authoredTexts(definitions)];
  const lookups = ['node', 'nodes'].map((name) => names.builtIn(name, 'query'));
  return narrowedSchema(schema, {
    ...asDeclared(schema),
    description,
    isImplementation: (type) => !isDocument(type),
    fields(type, fields): Fields {
      const [root, isOfCollection] = [roots.get(type), repeated.has(type.name)];
      const gone = hidden(root);
      const shown = Object.entries(fields).flatMap(([name, field]): [string, Fields[string]][] => {
        if (isCustomField(field)) return [[name, field]];
        if (gone.includes(name) || (isOfCollection && isDocument(getNamedType(field.type)))) return [];
        const args = root || isOfCollection ? mapValues(field.args ?? {}, undescribed) : (field.args ?? {});
        return [[name, { ...(root === 'query' && lookups.includes(name) ? withoutDocuments(field) : field), args }]];
      });
      return Object.fromEntries(shown);
    },
    member: (type, member) =>
      !repeated.has(type.name) || isCustomField(member) || authored.has(member.description)
        ? member
        : undescribed(member),
  });
}

/** The one copy that users run. It keeps the resolvers of its first call, so call it only after the plugins' start. */
export const appSchema = memoized(narrowForUsers);

export function namesOf({ extensions: { names } }: GraphQLSchema): ApiNames {
  invariant(names instanceof ApiNames, 'a schema has its names');
  return names;
}

export const rootsOf = (schema: GraphQLSchema) =>
  new Map(
    (
      [
        [schema.getQueryType(), 'query'],
        [schema.getMutationType(), 'mutation'],
        [schema.getSubscriptionType(), 'subscription'],
      ] as const
    ).flatMap(([type, root]) => (type ? [[type, root] as const] : [])),
  );

/** The types whose members mean the same for each collection or kind of value, or that only `tideline/client` reads. */
const repeatedTypes = ({ collections }: Definitions, names: ApiNames): ReadonlySet<string> =>
  new Set([
    ...genericTypes.filter((name) => /.Filter$|^Sync/.test(name)).map((name) => names.builtIn(name)),
    ...collections.flatMap((definition) => [
      ...names.typesOf(definition),
      ...[...enumerationsIn(definition.fields)].flatMap(([enumeration]) => enumerationTypes(enumeration)),
      ...Object.values(names.derived(definition.name)),
    ]),
  ]);

const authoredTexts = ({ collections }: Definitions): ReadonlySet<unknown> =>
  new Set(collections.flatMap((one) => definedFields(one).flatMap(({ field }) => field.description ?? [])));

const undescribed = <Member extends Described>(member: Member): Member => ({ ...member, description: undefined });

/** A global id of the generic API names nothing here: the schema lacks the type of its document. */
function withoutDocuments(field: GraphQLFieldConfig<unknown, unknown>): GraphQLFieldConfig<unknown, unknown> {
  const shown = (node: unknown): unknown => {
    if (node instanceof Promise) return node.then(shown);
    return Array.isArray(node) ? node.map(shown) : 'state' in Object(node) ? null : node;
  };
  return { ...field, resolve: (...given) => shown(field.resolve?.(...given)) };
}

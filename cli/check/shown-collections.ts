/** The defined collections as a GraphQL schema shows them: what its clients can rely on. */
import {
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  getNullableType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  isObjectType,
  type OperationTypeNode,
} from 'graphql';
import { genericRootFields } from '../../definitions/generic-names.ts';
import { derivedNames, idField, idsField, nestedType, otherName, rootFields } from '../../definitions/names.ts';

export interface ShownCollection {
  /** The root field that reads many documents. */
  readonly plural: string;
  /** The collection's root fields whose names custom resolvers have taken. */
  readonly taken?: readonly string[];
  readonly type: string;
  /** By keypath: `size.width`. */
  readonly fields: ReadonlyMap<string, ShownField>;
}

export interface ShownField {
  /** The field's type in each generated type that has the field, by the ending of that type's name: `Filter`. */
  readonly types: ReadonlyMap<string, string>;
  /** Whether it is non-null in outputs, and in the input of a creation. `types` does not tell. */
  readonly isNonNull: boolean;
  readonly isDemanded: boolean | undefined;
  /** Those of an enumeration; empty for other fields. */
  readonly values: readonly string[];
  readonly deprecated: string | undefined;
}

/** The types that are generated from the fields of a collection, or of a map in it. */
const endings = ['', 'Input', 'Increment', 'Add', 'Filter', 'Order'];

/** Custom queries, mutations and subscriptions are shown like fields of a collection: `Mutation.checkout`. */
export function collectionsIn(schema: GraphQLSchema): readonly ShownCollection[] {
  const collections = definedIn(schema);
  const derived = collections.flatMap((collection) => Object.values(derivedNames(collection, (name) => name)));
  const generated = new Set([
    ...genericRootFields.flatMap((name) => [name, otherName('builtIn', name)]),
    ...derived.flatMap((name) => [name, otherName('derived', name)]),
    ...collections.flatMap(rootFields).flatMap(([name]) => [name, otherName('derived', name)]),
  ]);
  const roots = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()];
  const own = roots.flatMap((type): readonly ShownCollection[] => {
    if (type == null) return [];
    const fields = Object.values(type.getFields()).filter(
      (field) => !generated.has(field.name) || isTaken(field.name, type) || isOwnCreation(field, type),
    );
    const shown = new Map(fields.map((field) => [field.name, shownField(schema, type, field)]));
    return [{ plural: type.name, type: type.name, fields: shown }];
  });
  return [...collections, ...own];
}

/** Many apps have a `createJob` of their own. The generated one then has another name. */
const isOwnCreation = ({ name, args }: GraphQLField<unknown, unknown>, root: GraphQLObjectType): boolean =>
  name.startsWith('create') && root.name === 'Mutation' && !String(args[0]?.type).endsWith('CreateInput!');

/** Whether a generated field has yielded this name. */
const isTaken = (name: string, type: GraphQLObjectType | null | undefined): boolean =>
  otherName('derived', name) in (type?.getFields() ?? {});

function definedIn(schema: GraphQLSchema): readonly ShownCollection[] {
  const roots = Object.values(schema.getQueryType()?.getFields() ?? {});
  return roots.flatMap(({ name, type }): readonly ShownCollection[] => {
    const connection = getNamedType(type);
    const nodes = isObjectType(connection) ? connection.getFields().nodes : undefined;
    const document = nodes && getNamedType(nodes.type);
    if (!isObjectType(document) || !isNode(document) || !isTyped(document)) return [];
    if (isTaken(name, schema.getQueryType())) return [];
    const plural = roots.find((own) => otherName('derived', own.name) === name)?.name ?? name;
    const taken = rootFields({ plural, type: document.name }).flatMap(([field, ...kinds]) =>
      kinds.some((kind) => isTaken(field, schema.getRootType(kind as OperationTypeNode))) ? field : [],
    );
    return [{ plural, taken, type: document.name, fields: new Map(fieldsOf(schema, document, '')) }];
  });
}

/** Whether a type has a global id. With an `id` of its own, the type of a collection may not implement `Node`. */
function isNode(type: GraphQLNamedType): boolean {
  if (!isObjectType(type)) return false;
  if (['_id', otherName('derived', 'id')].every((name) => name in type.getFields())) return true;
  return type.getInterfaces().some(({ name }) => ['Node', otherName('builtIn', 'Node')].includes(name));
}

/** The type of a defined collection leads to the same document in the generic API. */
const isTyped = (type: GraphQLObjectType): boolean => 'document' in type.getFields();

function* fieldsOf(
  schema: GraphQLSchema,
  type: GraphQLObjectType,
  above: string,
): Generator<readonly [string, ShownField]> {
  const fields = type.getFields();
  const idsOfReferences = new Set(
    Object.values(fields).flatMap((field) =>
      isNode(getNamedType(field.type)) ? [(isListType(field.type) ? idsField : idField)(field.name)] : [],
    ),
  );
  for (const field of Object.values(fields)) {
    const { name } = field;
    const named = getNamedType(field.type);
    const isConflicts = name === 'conflicts' && isObjectType(named) && 'retained' in named.getFields();
    const isMark = name === '_pending' && !isStored(schema, type, name);
    const isGeneral = above === '' && (['id', '_id', 'document'].includes(name) || isConflicts || isMark);
    if (isGeneral || idsOfReferences.has(name)) continue;
    yield [`${above}${name}`, shownField(schema, type, field)];
    if (isObjectType(named) && named.name === nestedType(type.name, name) && !isNode(named))
      yield* fieldsOf(schema, named, `${above}${name}.`);
  }
}

function isStored(schema: GraphQLSchema, type: GraphQLObjectType, name: string): boolean {
  const stored = schema.getType(`${type.name}Field`);
  return isEnumType(stored) && stored.getValue(name) != null;
}

function shownField(
  schema: GraphQLSchema,
  type: GraphQLObjectType,
  { name, type: output, deprecationReason }: GraphQLField<unknown, unknown>,
): ShownField {
  const types = new Map<string, string>();
  let values: readonly string[] = [];
  for (const ending of endings) {
    const generated =
      (ending && schema.getType(otherName('derived', type.name + ending))) || schema.getType(type.name + ending);
    const isGenerated = isObjectType(generated) || isInputObjectType(generated);
    const found = isGenerated ? generated.getFields()[name]?.type : undefined;
    if (found === undefined) continue;
    // A map has a type of its own, whose name begins with that of the collection.
    types.set(ending, String(getNullableType(found)).replace(nestedType(type.name, name), 'map'));
    const named = getNamedType(found);
    if (isEnumType(named) && ending === '') values = named.getValues().map((value) => value.name);
  }
  const creation = schema.getType(`${type.name}CreateInput`);
  const given = isInputObjectType(creation) ? creation.getFields()[name] : undefined;
  const nullability = { isNonNull: isNonNullType(output), isDemanded: given && isNonNullType(given.type) };
  return { types, values, ...nullability, deprecated: deprecationReason ?? undefined };
}

/** Copies a part of a schema. The copy has the same resolvers, so operations run on it as on the whole. */
import {
  type GraphQLArgumentConfig,
  GraphQLDirective,
  GraphQLEnumType,
  type GraphQLEnumValueConfig,
  type GraphQLFieldConfigMap,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLList,
  type GraphQLNamedType,
  GraphQLNonNull,
  GraphQLObjectType,
  GraphQLSchema,
  type GraphQLSchemaConfig,
  type GraphQLType,
  GraphQLUnionType,
  isEnumType,
  isInputObjectType,
  isInterfaceType,
  isIntrospectionType,
  isListType,
  isNonNullType,
  isObjectType,
  isSpecifiedDirective,
  isUnionType,
} from 'graphql';

export type Fields = GraphQLFieldConfigMap<unknown, unknown>;

type Members<Member> = Readonly<Record<string, Member>>;
export type Described = Pick<GraphQLEnumValueConfig, 'description'> & {
  readonly extensions?: Members<unknown> | null | undefined;
};

export interface Narrowing {
  readonly description: string | undefined;
  /** The fields that the copy of an object type has. */
  fields(type: GraphQLObjectType, fields: Fields): Fields;
  /** The copy of a field of any type, or of a value of an enum. */
  member<Member extends Described>(type: GraphQLNamedType, member: Member, name: string): Member;
  /** Whether a type stays although only an interface leads to it. */
  isImplementation(type: GraphQLNamedType): boolean;
  /** Whether a type stays although nothing leads to it. */
  isKept?(type: GraphQLNamedType): boolean;
  /** The name of an object type's copy. */
  nameOf?(type: GraphQLObjectType): string;
  /** The members of a union's copy. */
  members?(type: GraphQLUnionType, all: readonly GraphQLObjectType[]): readonly GraphQLObjectType[];
  /** The interfaces that the copy of an object type implements. */
  interfaces?(type: GraphQLObjectType, all: readonly GraphQLInterfaceType[]): readonly GraphQLInterfaceType[];
}

export const mapValues = <Member, Other>(
  members: Members<Member>,
  convert: (member: Member, name: string) => Other,
): Record<string, Other> =>
  Object.fromEntries(Object.entries(members).map(([name, member]) => [name, convert(member, name)]));

/** The copy has the types that its root types lead to, in the order in which they do. */
export function narrowedSchema(schema: GraphQLSchema, narrowing: Narrowing): GraphQLSchema {
  const copies = new Map(Object.values(schema.getTypeMap()).map((type) => [type.name, copyOf(type)]));

  function inCopy<Type extends GraphQLType>(type: Type): Type;
  function inCopy(type: GraphQLType): GraphQLType | undefined {
    if (isListType(type)) return new GraphQLList(inCopy(type.ofType));
    return isNonNullType(type) ? new GraphQLNonNull(inCopy(type.ofType)) : copies.get(type.name);
  }

  function retyped<Member extends { readonly type: GraphQLType }>(member: Member): Member {
    return { ...member, type: inCopy(member.type) };
  }

  function copyOf(type: GraphQLNamedType): GraphQLNamedType {
    const members = <Member extends Described>(all: Members<Member>) =>
      mapValues(all, (member, name) => narrowing.member(type, member, name));
    const outputs = (fields: Fields) =>
      mapValues(members(fields), (field) => ({ ...retyped(field), args: mapValues(field.args ?? {}, retyped) }));
    if (isIntrospectionType(type)) return type;
    if (isObjectType(type)) {
      const config = type.toConfig();
      return new GraphQLObjectType({
        ...config,
        name: narrowing.nameOf?.(type) ?? type.name,
        interfaces: () => (narrowing.interfaces?.(type, config.interfaces) ?? config.interfaces).map(inCopy),
        fields: () => outputs(narrowing.fields(type, config.fields)),
      });
    }
    if (isInterfaceType(type)) {
      const config = type.toConfig();
      const interfaces = () => config.interfaces.map(inCopy);
      return new GraphQLInterfaceType({ ...config, interfaces, fields: () => outputs(config.fields) });
    }
    if (isInputObjectType(type)) {
      const config = type.toConfig();
      return new GraphQLInputObjectType({ ...config, fields: () => mapValues(members(config.fields), retyped) });
    }
    if (isUnionType(type))
      return new GraphQLUnionType({
        ...type.toConfig(),
        types: () => (narrowing.members?.(type, type.getTypes()) ?? type.getTypes()).map(inCopy),
      });
    return isEnumType(type)
      ? new GraphQLEnumType({ ...type.toConfig(), values: members(type.toConfig().values) })
      : type;
  }

  const directiveOf = (directive: GraphQLDirective) => {
    const config = directive.toConfig();
    return new GraphQLDirective({
      ...config,
      args: mapValues<GraphQLArgumentConfig, GraphQLArgumentConfig>(config.args, retyped),
    });
  };
  const config = schema.toConfig();
  // GraphQL allows no type without fields.
  const hasFields = (type: GraphQLNamedType) => !isObjectType(type) || Object.keys(type.getFields()).length > 0;
  const [query, mutation, subscription] = [config.query, config.mutation, config.subscription].map((root) =>
    root && hasFields(inCopy(root)) ? inCopy(root) : undefined,
  );
  const kept = config.types.filter((type) => narrowing.isKept?.(type)).map(inCopy);
  const copied: GraphQLSchemaConfig = {
    ...config,
    description: narrowing.description,
    query,
    mutation,
    subscription,
    directives: config.directives.map((one) => (isSpecifiedDirective(one) ? one : directiveOf(one))),
    assumeValid: false,
  };
  // A schema also has each type that those in its list lead to, but not those that implement an interface.
  let types: readonly GraphQLNamedType[] = [query, mutation, subscription, ...kept].filter((type) => type != null);
  for (;;) {
    const copy = new GraphQLSchema({ ...copied, types });
    const missing = config.types
      .filter(isInterfaceType)
      .filter(({ name }) => copy.getType(name))
      .flatMap((type) => schema.getPossibleTypes(type))
      .filter((type) => !copy.getType(type.name) && narrowing.isImplementation(type));
    if (missing.length === 0) return copy;
    types = [...types, ...missing.map(inCopy)];
  }
}

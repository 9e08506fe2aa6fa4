/** The types of a manifest as a schema of graphql-js. bindings.ts adds the resolvers. */
import {
  assertInputType,
  assertInterfaceType,
  assertNullableType,
  assertObjectType,
  assertOutputType,
  GraphQLDirective,
  GraphQLEnumType,
  GraphQLInputObjectType,
  GraphQLInterfaceType,
  GraphQLList,
  type GraphQLNamedType,
  GraphQLNonNull,
  GraphQLObjectType,
  GraphQLScalarType,
  GraphQLSchema,
  type GraphQLType,
  GraphQLUnionType,
  parseValue,
  specifiedDirectives,
  specifiedScalarTypes,
  valueFromAST,
} from 'graphql';
import {
  type Manifest,
  type ManifestInput,
  type ManifestOutput,
  type ManifestType,
  serverOnlyType,
} from '../../resolvers/manifest.ts';
import { scalars } from '../../resolvers/scalars.ts';
import { isScalar } from '../../resolvers/typed/map-members.ts';
import { scalarFunctions } from '../../resolvers/typed/scalar-functions.ts';
import { needsServer } from './results.ts';
import { hasTextIndex } from './searches.ts';

export const mapMembers = <Member, Other>(
  members: Readonly<Record<string, Member>>,
  convert: (member: Member, name: string) => Other,
): Record<string, Other> =>
  Object.fromEntries(Object.entries(members).map(([name, member]) => [name, convert(member, name)]));

const serverOnly = new GraphQLScalarType({
  name: serverOnlyType,
  parseValue() {
    throw needsServer('this filter');
  },
});

/** The option `resolvers`, by the name of a type: the resolvers of its fields, or the functions of a scalar. */
export type PageResolvers = Readonly<Record<string, object | undefined>>;

function customScalar(name: string, given: unknown): GraphQLScalarType {
  if (!isScalar(given)) return new GraphQLScalarType({ name, extensions: { isForeign: true } });
  return new GraphQLScalarType({ name, ...scalarFunctions(given), extensions: { isOfPage: true } });
}

/** The page's map stands in for the values that the manifest cannot hold. */
function enumType(name: string, { values, isForeign }: Extract<ManifestType, { values: unknown }>, ofPage?: object) {
  const own = isForeign && ofPage;
  const described = (value: unknown, key: string) => ({ value: own && key in own ? Reflect.get(own, key) : value });
  return new GraphQLEnumType({
    name,
    values: mapMembers(values, described),
    extensions: { isForeign: isForeign && !own },
  });
}

/** Whether the device gives a type the field `_pending`. A manifest names only an app's own field of that name. */
export function marksPending(type: ManifestType | undefined): boolean {
  if (type === undefined || !('fields' in type) || type.is !== 'node') return false;
  return type.fields._pending === undefined && !type.serverOnly?.includes('_pending');
}

export function schemaOf(manifest: Manifest, resolvers?: PageResolvers): GraphQLSchema {
  const types = new Map<string, GraphQLNamedType>(specifiedScalarTypes.map((type) => [type.name, type]));
  const objectType = (name: string) => assertObjectType(types.get(name));

  function typeOf(text: string): GraphQLType {
    // A manifest of 0.3.0 or 0.4.0, stored or from such a server, marks some inputs with a star, which means nothing.
    if (text.endsWith('*')) return typeOf(text.slice(0, -1));
    if (text.endsWith('!')) return new GraphQLNonNull(assertNullableType(typeOf(text.slice(0, -1))));
    return text.endsWith(']') ? new GraphQLList(typeOf(text.slice(1, -1))) : (types.get(text) ?? serverOnly);
  }

  function inputOf(input: ManifestInput, secondNameOf?: string) {
    const [spelt, given, literal] = typeof input === 'string' ? [input] : input;
    const type = assertInputType(typeOf(spelt));
    const parsed = literal === undefined ? undefined : valueFromAST(parseValue(literal), type);
    return {
      type,
      defaultValue: parsed === undefined ? given : parsed,
      extensions: { isParsed: parsed !== undefined, secondNameOf },
    };
  }

  function outputOf(output: ManifestOutput) {
    const [type, args = {}] = typeof output === 'string' ? [output] : output;
    return { type: assertOutputType(typeOf(type)), args: mapMembers(args, (input) => inputOf(input)) };
  }

  function scalarType(name: string, scalar: string): GraphQLScalarType {
    if (scalar === '') return customScalar(name, resolvers?.[name]);
    return new GraphQLScalarType<unknown>({ name, ...new Map(Object.entries(scalars)).get(scalar) });
  }

  function namedType(name: string, type: ManifestType): GraphQLNamedType {
    const extensions = { ofPage: resolvers?.[name] };
    if ('opaque' in type) {
      const { interfaceFields } = type;
      if (interfaceFields)
        return new GraphQLInterfaceType({ name, extensions, fields: () => mapMembers(interfaceFields, outputOf) });
      return new GraphQLScalarType({ name, extensions: { isOpaque: true, isForeign: true } });
    }
    if ('isPlain' in type) return new GraphQLScalarType({ name });
    if ('scalar' in type) return scalarType(name, type.scalar);
    if ('values' in type) return enumType(name, type, resolvers?.[name]);
    if ('members' in type) return new GraphQLUnionType({ name, extensions, types: () => type.members.map(objectType) });
    if ('inputs' in type)
      return new GraphQLInputObjectType({
        name,
        isOneOf: type.isOneOf,
        fields: () => mapMembers(type.inputs, (input, member) => inputOf(input, type.firstNames?.[member])),
      });
    return typeWithFields(name, type);
  }

  function typeWithFields(name: string, type: Extract<ManifestType, { readonly fields: unknown }>): GraphQLNamedType {
    const shared = mapMembers(type.shared ?? {}, ({ output }) => output);
    const mark = marksPending(type) && { _pending: 'Boolean!' };
    const fields = () => mapMembers({ ...type.fields, ...shared, ...mark }, outputOf);
    if (type.is === 'interface')
      return new GraphQLInterfaceType({ name, fields, extensions: { ofPage: resolvers?.[name] } });
    const isNode = type.is === 'node' ? !type.lacksNode : type.is === 'attachment';
    const implied = isNode ? [manifest.names.Node] : [];
    const interfaces = () => implied.concat(type.interfaces ?? []).map((one) => assertInterfaceType(types.get(one)));
    const extensions = { is: type.is, nonNull: type.nonNull, isNamespace: type.isNamespace, ofPage: resolvers?.[name] };
    return new GraphQLObjectType({ name, fields, interfaces, extensions });
  }

  for (const [name, type] of Object.entries(manifest.types)) types.set(name, namedType(name, type));
  const directives = Object.entries(manifest.directives ?? {}).map(
    ([name, one]) => new GraphQLDirective({ ...one, name, args: mapMembers(one.args, inputOf) }),
  );
  return new GraphQLSchema({
    directives: [...specifiedDirectives, ...directives],
    query: objectType('Query'),
    mutation: objectType('Mutation'),
    subscription: objectType('Subscription'),
    types: [...types.values()],
    assumeValid: true,
    extensions: { hasTextIndex: hasTextIndex(manifest) },
  });
}

/** Gives a built schema the parts of an SDL for which Pothos has no option. */
import {
  assertInputType,
  type GraphQLAbstractType,
  type GraphQLArgument,
  GraphQLDirective,
  type GraphQLInputField,
  GraphQLSchema,
  type GraphQLTypeResolver,
  isAbstractType,
  isInputObjectType,
  isInterfaceType,
  isObjectType,
  OperationTypeNode,
  parseType,
  typeFromAST,
} from 'graphql';
import type { Context } from '../../resolvers/context.ts';
import { resolverDocument } from '../../resolvers/typed/resolver-documents.ts';
import { chosenType } from '../../resolvers/typed/type-choice.ts';
import { isTypedDocument } from '../extension.ts';
import { mapValues } from '../narrowed-schema.ts';
import { isBorrowed } from '../own-schema.ts';
import type { FieldScope } from './field-resolvers.ts';

export function completed(schema: GraphQLSchema, scope: FieldScope): GraphQLSchema {
  const { sdl } = scope;
  describeStoredTypes(schema, scope);
  keepRootNodes(schema, sdl);
  keepDefaults(schema);
  for (const declared of Object.values(sdl.getTypeMap()).filter(isAbstractType)) {
    const type = schema.getType(declared.name);
    if (!isAbstractType(type)) continue;
    type.resolveType = typeResolver(declared, scope, isBorrowed(declared) ? type.resolveType : undefined);
  }
  const config = schema.toConfig();
  // The app has written only the declarations that have a place.
  const directives = sdl.getDirectives().filter((one) => one.astNode?.loc && !schema.getDirective(one.name));
  return new GraphQLSchema({
    ...config,
    directives: [...config.directives, ...directives.map((one) => directiveIn(schema, one))],
    extensions: { ...config.extensions, sdl },
  });
}

const sameIn = (schema: GraphQLSchema, type: object) => typeFromAST(schema, parseType(String(type)));

/** The type of a collection is generated, and so is its field `_id`. */
function describeStoredTypes(schema: GraphQLSchema, { sdl, definitions, directives }: FieldScope): void {
  for (const { type: name } of definitions.collections) {
    const declared = sdl.getType(name);
    const type = schema.getType(name);
    if (!isObjectType(declared) || !isObjectType(type)) continue;
    if (!isBorrowed(declared)) type.description = declared.description;
    type.astNode = declared.astNode;
    type.extensions = { ...type.extensions, guards: directives.on(name) };
    const { _id: declaredId } = declared.getFields();
    const { _id: id } = type.getFields();
    if (declaredId && !isBorrowed(declaredId) && id)
      Object.assign(id, { type: sameIn(schema, declaredId.type), description: declaredId.description });
  }
}

/** A plugin that implements a directive finds it in the type's node. */
function keepRootNodes(schema: GraphQLSchema, sdl: GraphQLSchema): void {
  for (const operation of Object.values(OperationTypeNode)) {
    const type = schema.getRootType(operation);
    if (type) type.astNode = sdl.getRootType(operation)?.astNode;
  }
}

/** graphql-js 17 can show a default as it is written. From a value, it finds no literal for a scalar's object. */
function keepDefaults(schema: GraphQLSchema): void {
  const members = Object.values(schema.getTypeMap()).flatMap(
    (type): readonly (GraphQLArgument | GraphQLInputField)[] => {
      if (isInputObjectType(type)) return Object.values(type.getFields());
      return isObjectType(type) || isInterfaceType(type)
        ? Object.values(type.getFields()).flatMap(({ args }) => args)
        : [];
    },
  );
  for (const member of members) {
    const literal = member.astNode?.defaultValue;
    if (literal && 'default' in member) Object.assign(member, { default: { literal }, defaultValue: undefined });
  }
}

function directiveIn(schema: GraphQLSchema, directive: GraphQLDirective): GraphQLDirective {
  const config = directive.toConfig();
  const args = mapValues(config.args, (one) => ({ ...one, type: assertInputType(sameIn(schema, one.type)) }));
  return new GraphQLDirective({ ...config, args });
}

type TypeResolver = GraphQLTypeResolver<unknown, Context>;

/** The app's `__resolveType` comes first, as it may show the documents of one collection as several types. */
function typeResolver(type: GraphQLAbstractType, scope: FieldScope, generated?: TypeResolver | null): TypeResolver {
  const { sdl, maps, contextOf } = scope;
  const resolveType = maps.typeTest(type, '__resolveType');
  const possible = sdl.getPossibleTypes(type);
  const tests = possible.map((one) => maps.typeTest(one, '__isTypeOf'));
  return (value, context, info, abstract) => {
    const document = isTypedDocument(value, context) ? value : undefined;
    const given = [document ? resolverDocument(document) : value, contextOf(context), info];
    const choose = (verdicts: readonly unknown[]) =>
      chosenType(possible, verdicts, document?.definition.type) ?? generated?.(value, context, info, abstract);
    const orOther = (resolved: unknown): ReturnType<TypeResolver> => {
      const name: unknown = typeof resolved === 'string' ? resolved : Object(value).__typename;
      if (typeof name === 'string') return name;
      const verdicts = tests.map((test) => test?.(...given));
      return verdicts.some((one) => one instanceof Promise) ? Promise.all(verdicts).then(choose) : choose(verdicts);
    };
    const name = resolveType?.(...given);
    return name instanceof Promise ? name.then(orOther) : orOther(name);
  };
}

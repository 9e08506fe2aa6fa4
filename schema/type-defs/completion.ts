/** Gives a built schema the parts of an SDL for which Pothos has no option. */
import {
  assertInputType,
  type GraphQLAbstractType,
  GraphQLDirective,
  GraphQLSchema,
  type GraphQLTypeResolver,
  isAbstractType,
  isObjectType,
  parseType,
  typeFromAST,
} from 'graphql';
import type { Context } from '../../resolvers/context.ts';
import { resolverDocument } from '../../resolvers/typed/resolver-documents.ts';
import { isTypedDocument } from '../extension.ts';
import { mapValues } from '../narrowed-schema.ts';
import { isBorrowed } from '../own-schema.ts';
import type { FieldScope } from './field-resolvers.ts';

export function completed(schema: GraphQLSchema, scope: FieldScope): GraphQLSchema {
  const { sdl } = scope;
  describeStoredTypes(schema, scope);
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
function describeStoredTypes(schema: GraphQLSchema, { sdl, definitions }: FieldScope): void {
  for (const { type: name } of definitions.collections) {
    const declared = sdl.getType(name);
    const type = schema.getType(name);
    if (!isObjectType(declared) || !isObjectType(type)) continue;
    if (!isBorrowed(declared)) Object.assign(type, { description: declared.description, astNode: declared.astNode });
    const { _id: declaredId } = declared.getFields();
    const { _id: id } = type.getFields();
    if (declaredId && !isBorrowed(declaredId) && id)
      Object.assign(id, { type: sameIn(schema, declaredId.type), description: declaredId.description });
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
  const tests = sdl.getPossibleTypes(type).map((one) => ({ name: one.name, test: maps.typeTest(one, '__isTypeOf') }));
  return (value, context, info, abstract) => {
    const document = isTypedDocument(value, context) ? value : undefined;
    const given = [document ? resolverDocument(document) : value, contextOf(context), info];
    const orOther = (name: unknown): ReturnType<TypeResolver> => {
      if (typeof name === 'string') return name;
      const tested = tests.find(({ test }) => test?.(...given) === true);
      const known = tested?.name ?? document?.definition.type ?? Object(value).__typename;
      return known ?? generated?.(value, context, info, abstract);
    };
    const name = resolveType?.(...given);
    return name instanceof Promise ? name.then(orOther) : orOther(name);
  };
}

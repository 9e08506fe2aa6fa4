/** The source texts of an app's resolvers. They tell before any request what a resolver uses, except in its helpers. */
import {
  type GraphQLField,
  type GraphQLNamedType,
  type GraphQLSchema,
  getNamedType,
  isInputObjectType,
  isObjectType,
} from 'graphql';
import { sharedFunctionOf } from '../resolvers/typed/shared-resolver.ts';
import { isCustomField } from './extension.ts';

type Field = GraphQLField<unknown, unknown>;

export interface ResolverText {
  /** Whether devices run it. */
  readonly isShared: boolean;
  readonly text: string;
}

declare module 'graphql' {
  interface GraphQLFieldExtensions<_TSource, _TContext, _TArgs> {
    /** Each field of `typeDefs` has them, because its `resolve` is not the app's function. */
    resolverTexts?: readonly ResolverText[] | undefined;
  }
}

/** The resolver that the server runs comes first. */
export function resolverTextsOf<Context>({ extensions }: GraphQLField<unknown, Context>): readonly ResolverText[] {
  const { resolverTexts, pothosOriginalResolve: resolve, pothosExposedField } = extensions;
  if (resolverTexts) return resolverTexts;
  if (resolve === undefined || pothosExposedField !== undefined) return [];
  const shared = sharedFunctionOf(resolve);
  return [{ isShared: shared !== undefined, text: String(shared ?? resolve) }];
}

export interface ResolverWords {
  /** Such as `Query.feed`. */
  readonly name: string;
  readonly isShared: boolean;
  /** Those of its text, and the names in its arguments, which it may pass on whole. */
  readonly words: ReadonlySet<string>;
}

export function resolverWordsIn(schema: GraphQLSchema): readonly ResolverWords[] {
  const wordsOf = (type: GraphQLNamedType, field: Field) =>
    resolverTextsOf(field).map(({ isShared, text }) => ({
      name: `${type.name}.${field.name}`,
      isShared,
      words: new Set([...(text.match(/\w+/g) ?? []), ...argumentNamesOf(field)]),
    }));
  return Object.values(schema.getTypeMap())
    .filter(isObjectType)
    .flatMap((type) =>
      Object.values(type.getFields()).flatMap((one) => (isCustomField(one) ? wordsOf(type, one) : [])),
    );
}

function argumentNamesOf({ args }: Field): readonly string[] {
  const members = args
    .map(({ type }) => getNamedType(type))
    .filter(isInputObjectType)
    .flatMap((type) => Object.keys(type.getFields()));
  return [...args.map(({ name }) => name), ...members];
}

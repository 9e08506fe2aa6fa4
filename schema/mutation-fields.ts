/** The fields that write: those of `Mutation`, and those with a resolver in a namespace of mutations. */
import {
  type GraphQLField,
  type GraphQLObjectType,
  type GraphQLResolveInfo,
  type GraphQLSchema,
  isObjectType,
} from 'graphql';
import type { Context } from '../resolvers/context.ts';
import { type Wrapper, wrapField } from './wrappers.ts';

type Path = GraphQLResolveInfo['path'];

export interface MutationField {
  /** As rules name it: `vote`, or `TaskOps.add`. */
  readonly name: string;
  readonly field: GraphQLField<unknown, Context>;
}

export const isNamespace = ({ extensions }: Pick<GraphQLObjectType, 'extensions'>): boolean =>
  extensions.isNamespace === true;

const namespacedFields = (schema: GraphQLSchema): readonly MutationField[] =>
  Object.values(schema.getTypeMap())
    .filter(isObjectType)
    .filter(isNamespace)
    .flatMap((type) => Object.values(type.getFields()).map((field) => ({ name: `${type}.${field.name}`, field })))
    .filter(({ field }) => field.extensions.isMutation === true);

export const mutationFields = (schema: GraphQLSchema): readonly MutationField[] => [
  ...Object.values(schema.getMutationType()?.getFields() ?? {}).map((field) => ({ name: field.name, field })),
  ...namespacedFields(schema),
];

export const rootOfPath = (path: Path): Path => (path.prev ? rootOfPath(path.prev) : path);

/** By the place of a root field in one execution: the last resolver within it that has not ended at once. */
const latest = new WeakMap<Path, Promise<unknown>>();

const inOrder: Wrapper = {
  wrap: (resolve) => (source, args, context, info) => {
    const root = rootOfPath(info.path);
    const run = () => resolve(source, args, context, info);
    const value: unknown = latest.get(root)?.then(run) ?? run();
    if (value instanceof Promise) latest.set(root, value);
    return value;
  },
};

/** GraphQL awaits only root fields one by one, but each run of a transaction must make its requests in one order. */
export function orderNamespaces(schema: GraphQLSchema): void {
  for (const { field } of namespacedFields(schema)) wrapField(field, inOrder);
}

/** Adds the interface `Node` and its queries to the schema. */

import { type GraphQLSchema, isObjectType } from 'graphql';
import type { ApiNames } from '../../definitions/api-names.ts';
import * as nodes from '../../resolvers/nodes.ts';
import type { Builder } from '../builder/builder.ts';

export const globalIdDescription = 'The global id, for caches and `node(id:)`. The id within the collection is `_id`.';

export const implementsNode = (type: unknown, names: ApiNames): boolean =>
  isObjectType(type) && type.getInterfaces().some(({ name }) => name === names.builtIn('Node'));

export function addNode(builder: Builder, names: ApiNames): void {
  // A type whose own `id` is not `ID!` is no `Node`, so these queries cannot return its documents.
  const ifNode = (node: nodes.Node | undefined, schema: GraphQLSchema) =>
    node && 'definition' in node && !implementsNode(schema.getType(node.definition.type), names) ? undefined : node;

  builder.interfaceType('Node', {
    description: 'An object with a global id.',
    resolveType: (node) => nodes.typeOf(node, names),
    fields: (t) => ({ id: t.id({ description: 'Globally unique.' }) }),
  });

  builder.queryFields((t) => ({
    node: t.field({
      type: 'Node',
      nullable: true,
      description: 'The object with this global id; null if there is none.',
      args: { id: t.arg.id({ required: true, description: 'A global id, from a field `id`.' }) },
      resolve: (root, args, context, { schema }) => ifNode(nodes.one(root, args, context), schema),
    }),
    nodes: t.field({
      type: ['Node'],
      nullable: { list: false, items: true },
      description: 'Like `node`, for many ids; the results are in the order of `ids`.',
      args: { ids: t.arg.idList({ required: true, description: 'Global ids, from fields `id`.' }) },
      resolve: (root, args, context, { schema }) => nodes.many(root, args, context).map((node) => ifNode(node, schema)),
    }),
  }));
}

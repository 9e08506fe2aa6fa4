/**
 * Lets clients of the generic API work with any definitions: they cannot know that a definition took the name of a
 * built-in type or root field. docs/guide/names.md.
 */
import { type DocumentNode, type GraphQLSchema, type NameNode, TypeInfo, visit, visitWithTypeInfo } from 'graphql';
import { ApiNames } from '../definitions/api-names.ts';
import type { Root } from '../definitions/names.ts';

/** The document with every name read as the built-in one; undefined if nothing changes. Answers keep their keys. */
export function withBuiltInNames(schema: GraphQLSchema, document: DocumentNode): DocumentNode | undefined {
  const { names } = schema.extensions;
  if (!(names instanceof ApiNames)) return undefined;
  const renamed = (name: NameNode, root?: Root): NameNode | undefined => {
    const value = names.builtIn(name.value, root);
    return value === name.value ? undefined : { ...name, value };
  };
  const withTypes = visit(document, {
    NamedType: {
      leave(node) {
        const name = renamed(node.name);
        return name && { ...node, name };
      },
    },
  });
  const roots = new Map<unknown, Root>([
    [schema.getQueryType(), 'query'],
    [schema.getMutationType(), 'mutation'],
    [schema.getSubscriptionType(), 'subscription'],
  ]);
  const types = new TypeInfo(schema);
  const withFields = visit(
    withTypes,
    visitWithTypeInfo(types, {
      Field: {
        leave(node) {
          const root = roots.get(types.getParentType());
          const name = root && renamed(node.name, root);
          return name && { ...node, alias: node.alias ?? node.name, name };
        },
      },
    }),
  );
  return withFields === document ? undefined : withFields;
}

/** A device cannot add fields to a trusted document, so the server adds the ids that the device needs. */
import {
  type DocumentNode,
  type FieldNode,
  type GraphQLObjectType,
  type GraphQLSchema,
  getNamedType,
  type InlineFragmentNode,
  isAbstractType,
  isObjectType,
  Kind,
  type NameNode,
  type OperationDefinitionNode,
  type SelectionNode,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { identityKey } from '../../common/identity-key.ts';
import { invariant } from '../../common/invariant.ts';
import { memoized } from '../../common/memoized.ts';
import { ApiNames } from '../../definitions/api-names.ts';
import { hasGlobalId } from '../../schema/own-ids.ts';

const named = (value: string): NameNode => ({ kind: Kind.NAME, value });

const identityBy = (field: string): FieldNode => ({ kind: Kind.FIELD, alias: named(identityKey), name: named(field) });

function withSelection(node: FieldNode | OperationDefinitionNode, ...added: readonly SelectionNode[]) {
  const selections = [...(node.selectionSet?.selections ?? []), ...added];
  return { ...node, selectionSet: { kind: Kind.SELECTION_SET, selections } };
}

/** Selects the global id of each node. The root gets the key too, which tells a device that no id is left out. */
export function withIdentities(schema: GraphQLSchema, document: DocumentNode): DocumentNode {
  const { names } = schema.extensions;
  invariant(names instanceof ApiNames, 'a schema has its names');
  // The selection of a document's global id. The app's own field may have taken the name `id`.
  const identityIn = memoized(
    ({ name }: GraphQLObjectType): InlineFragmentNode => ({
      kind: Kind.INLINE_FRAGMENT,
      typeCondition: { kind: Kind.NAMED_TYPE, name: named(name) },
      selectionSet: { kind: Kind.SELECTION_SET, selections: [identityBy(names.generated('id', name))] },
    }),
  );
  const types = new TypeInfo(schema);
  const identified = (field: FieldNode) => {
    const type = getNamedType(types.getType());
    const possible = isAbstractType(type) ? schema.getPossibleTypes(type) : [type].filter(isObjectType);
    const nodes = possible.filter((one) => hasGlobalId(one, names));
    return nodes.length > 0 ? withSelection(field, ...nodes.map(identityIn)) : undefined;
  };
  const visitor = visitWithTypeInfo(types, {
    Field: { leave: identified },
    OperationDefinition: { leave: (operation) => withSelection(operation, identityBy('__typename')) },
  });
  return visit(document, visitor);
}

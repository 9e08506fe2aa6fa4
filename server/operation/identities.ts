/** V84. A device cannot add fields to a trusted document, so the server adds the ids that the device needs. */
import {
  type DocumentNode,
  doTypesOverlap,
  type FieldNode,
  type GraphQLSchema,
  getNamedType,
  type InlineFragmentNode,
  isCompositeType,
  isInterfaceType,
  Kind,
  type NameNode,
  type OperationDefinitionNode,
  type SelectionNode,
  TypeInfo,
  visit,
  visitWithTypeInfo,
} from 'graphql';
import { identityKey } from '../../common/identity-key.ts';
import { ApiNames } from '../../definitions/api-names.ts';

const named = (value: string): NameNode => ({ kind: Kind.NAME, value });

const identityBy = (field: string): FieldNode => ({ kind: Kind.FIELD, alias: named(identityKey), name: named(field) });

function withSelection(node: FieldNode | OperationDefinitionNode, added: SelectionNode) {
  const selections = [...(node.selectionSet?.selections ?? []), added];
  return { ...node, selectionSet: { kind: Kind.SELECTION_SET, selections } };
}

/** Selects the global id of each node. The root gets the key too, which tells a device that no id is left out. */
export function withIdentities(schema: GraphQLSchema, document: DocumentNode): DocumentNode {
  const { names } = schema.extensions;
  const nodeType = names instanceof ApiNames && schema.getType(names.builtIn('Node'));
  if (!isInterfaceType(nodeType)) return document;
  const ofNode: InlineFragmentNode = {
    kind: Kind.INLINE_FRAGMENT,
    typeCondition: { kind: Kind.NAMED_TYPE, name: named(nodeType.name) },
    selectionSet: { kind: Kind.SELECTION_SET, selections: [identityBy('id')] },
  };
  const types = new TypeInfo(schema);
  const identified = (field: FieldNode) => {
    const type = getNamedType(types.getType());
    return isCompositeType(type) && doTypesOverlap(schema, type, nodeType) ? withSelection(field, ofNode) : undefined;
  };
  const visitor = visitWithTypeInfo(types, {
    Field: { leave: identified },
    OperationDefinition: { leave: (operation) => withSelection(operation, identityBy('__typename')) },
  });
  return visit(document, visitor);
}

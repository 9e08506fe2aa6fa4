/** Questions about a document. Its syntax tree answers them, because a string or a comment may contain any word. */
import { type DocumentNode, type FieldNode, getOperationAST, Kind, type SelectionNode } from 'graphql';

export const rootFieldsOf = (document: DocumentNode, operationName: string | undefined): string[] =>
  rootNodesOf(document, operationName).map(({ name }) => name.value);

/** An operation's root fields, also those within fragments. */
export function rootNodesOf(document: DocumentNode, operationName: string | undefined): FieldNode[] {
  const unread = new Map(
    document.definitions.flatMap((node) => (node.kind === Kind.FRAGMENT_DEFINITION ? [[node.name.value, node]] : [])),
  );
  function fieldsIn(selection: SelectionNode): FieldNode[] {
    if (selection.kind === Kind.FIELD) return [selection];
    if (selection.kind === Kind.INLINE_FRAGMENT) return selection.selectionSet.selections.flatMap(fieldsIn);
    const fragment = unread.get(selection.name.value);
    // The document may be invalid, and its fragments may form a circle.
    unread.delete(selection.name.value);
    return fragment?.selectionSet.selections.flatMap(fieldsIn) ?? [];
  }
  return getOperationAST(document, operationName)?.selectionSet.selections.flatMap(fieldsIn) ?? [];
}

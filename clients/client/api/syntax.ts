/** Questions about a document. Its syntax tree answers them, because a string or a comment may contain any word. */
import { type DocumentNode, getOperationAST, Kind, type SelectionNode } from 'graphql';

/** The names of an operation's root fields, also of those within fragments. */
export function rootFieldsOf(document: DocumentNode, operationName: string | undefined): string[] {
  const unread = new Map(
    document.definitions.flatMap((node) => (node.kind === Kind.FRAGMENT_DEFINITION ? [[node.name.value, node]] : [])),
  );
  function namesIn(selection: SelectionNode): string[] {
    if (selection.kind === Kind.FIELD) return [selection.name.value];
    if (selection.kind === Kind.INLINE_FRAGMENT) return selection.selectionSet.selections.flatMap(namesIn);
    const fragment = unread.get(selection.name.value);
    // The document may be invalid, and its fragments may form a circle.
    unread.delete(selection.name.value);
    return fragment?.selectionSet.selections.flatMap(namesIn) ?? [];
  }
  return getOperationAST(document, operationName)?.selectionSet.selections.flatMap(namesIn) ?? [];
}

/** Questions about a document. Its syntax tree answers them, because a string or a comment may contain any word. */
import { type DocumentNode, type FieldNode, getOperationAST, Kind, print, type SelectionNode, visit } from 'graphql';
import { memoized } from '../../../common/memoized.ts';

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

interface Operation {
  readonly document: DocumentNode;
  readonly operationName?: string | undefined;
}

const textWithoutTypenames = memoized((document: DocumentNode) =>
  print(visit(document, { Field: ({ name, alias }) => (name.value === '__typename' && !alias ? null : undefined) })),
);

const nameOf = ({ document, operationName }: Operation) => getOperationAST(document, operationName)?.name?.value;

/** Apollo and urql add `__typename` to a query, so a preloaded text differs from the one that they send. */
export const isSameOperation = (one: Operation, other: Operation): boolean =>
  textWithoutTypenames(one.document) === textWithoutTypenames(other.document) && nameOf(one) === nameOf(other);

/** The operations of the page. GraphQL Code Generator or gql.tada can derive their types from the schema. */
import { gql, type TypedDocumentNode } from '@apollo/client';

export interface Note {
  readonly _id: string;
  /** Whether the server has yet to confirm a change of this note. */
  readonly _pending: boolean;
  readonly text: string;
  readonly details: string | null;
  readonly isMine: boolean;
  readonly isDone: boolean;
  readonly likes: number;
  readonly author: string | null;
}

interface Notes {
  readonly viewer: { readonly subject: string | null };
  readonly notes: { readonly nodes: readonly Note[] };
}

export const allNotes: TypedDocumentNode<Notes, Record<string, never>> = gql`
  query Notes {
    viewer { subject }
    notes(orderBy: [{ createdAt: ASC }]) {
      nodes { _id _pending text details isMine isDone likes author }
    }
  }
`;

export const addNote: TypedDocumentNode<unknown, Pick<Note, 'text'>> = gql`
  mutation Add($text: String!) {
    addNote(text: $text) { _id }
  }
`;

export const likeNote: TypedDocumentNode<unknown, { readonly id: string }> = gql`
  mutation Like($id: ID!) {
    updateNote(id: $id, increment: { likes: 1 }) { note { _id } }
  }
`;

export const describeNote: TypedDocumentNode<unknown, { readonly id: string; readonly details: string }> = gql`
  mutation Describe($id: ID!, $details: String!) {
    updateNote(id: $id, set: { details: $details }) { note { _id } }
  }
`;

export const finishNote: TypedDocumentNode<unknown, { readonly id: string; readonly isDone: boolean }> = gql`
  mutation Finish($id: ID!, $isDone: Boolean!) {
    updateNote(id: $id, set: { isDone: $isDone }) { note { _id } }
  }
`;

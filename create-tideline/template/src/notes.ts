/** The operations of the page. GraphQL Code Generator or gql.tada can derive their types from the schema. */
import { parse } from 'graphql';
import type { Connection, TypedDocument } from 'tideline/react-query';

export interface Note {
  readonly _id: string;
  readonly text: string;
  readonly isDone: boolean;
  readonly likes: number;
  readonly author: string | null;
}

export const liveNotes: TypedDocument<{ readonly notes: { readonly nodes: readonly Note[] } }, object> = parse(`
  subscription Notes {
    notes(orderBy: [{ createdAt: ASC }]) {
      nodes { _id text isDone likes author }
    }
  }
`);

export const addNote: TypedDocument<unknown, Pick<Note, 'text'>> = parse(`
  mutation Add($text: String!) {
    upsertNote(note: { text: $text }) { note { _id } }
  }
`);

export const likeNote: TypedDocument<unknown, { readonly id: string }> = parse(`
  mutation Like($id: ID!) {
    updateNote(id: $id, increment: { likes: 1 }) { note { _id } }
  }
`);

export const finishNote: TypedDocument<unknown, { readonly id: string; readonly isDone: boolean }> = parse(`
  mutation Finish($id: ID!, $isDone: Boolean!) {
    updateNote(id: $id, set: { isDone: $isDone }) { note { _id } }
  }
`);

/** Whom the server takes the user for; null if nobody is signed in. */
export async function subjectOf(connection: Connection): Promise<string | null> {
  type Data = { readonly viewer: { readonly subject: string | null } };
  return (await connection.request<Data>('query Viewer { viewer { subject } }')).data.viewer.subject;
}

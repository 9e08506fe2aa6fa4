export const listNotes = '{ notes(orderBy: [{ text: ASC }]) { nodes { text author } } }';

export const addNote = `mutation ($text: String!, $photo: ID) {
  upsertNote(note: { team: "both", text: $text, photo: $photo }) { note { author } }
}`;

export function textsIn({ data }: { readonly data?: unknown }): readonly string[] | undefined {
  const listed = data as { notes?: { nodes: { text: string; author: string | null }[] } } | undefined;
  return listed?.notes?.nodes.map(({ text, author }) => (author ? `${text} by ${author}` : text));
}

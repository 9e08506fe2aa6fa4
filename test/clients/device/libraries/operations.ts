/** The operations of the three apps. Their names are those that Relay's compiler wants. */
export const operations = {
  // These two select the same field without ids, so they displace each other in Apollo's cache.
  count: 'query AppCountQuery { notes(orderBy: [{ text: ASC }]) { totalCount } }',
  texts: 'query AppTextsQuery { notes(orderBy: [{ text: ASC }]) { nodes { text } } }',
  hits: 'query AppHitsQuery($id: ID!) { note(id: $id) { id hits } }',
  // No scope covers it.
  comments: 'query AppCommentsQuery { comments { nodes { id text note { id hits } } } }',
  events: 'subscription AppEventsSubscription { notes(orderBy: [{ text: ASC }]) { nodes { id text } } }',
  add: `mutation AppAddMutation($project: ID!, $text: String!, $counted: ID!) {
    upsertNote(note: { project: $project, text: $text }) { note { id text } }
    updateNote(id: $counted, increment: { hits: 1 }) { note { id hits } }
  }`,
};

/** A result of `add` that an app might guess. */
export const guess = {
  upsertNote: { __typename: 'NotePayload', note: { __typename: 'Note', id: 'guess', text: 'guess' } },
  updateNote: { __typename: 'NotePayload', note: { __typename: 'Note', id: 'guess', hits: 1 } },
};

export type Count = { readonly notes: { readonly totalCount: number } };
export type Hits = { readonly note: { readonly id: string; readonly hits: number } | null };
export type Paged = {
  readonly notes: {
    readonly edges: readonly { readonly node: { readonly text: string } }[];
    readonly pageInfo: { readonly endCursor: string };
  };
};

export const textsOfPages = (data: Paged | undefined) => data?.notes.edges.map(({ node }) => node.text).join();

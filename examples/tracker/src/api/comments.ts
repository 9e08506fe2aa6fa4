import { graphql } from './graphql.ts';

export const addComment = graphql(`
  mutation AddComment($fields: CommentInput!) {
    upsertComment(comment: $fields) { __typename }
  }
`);

export const removeComment = graphql(`
  mutation RemoveComment($id: ID!) {
    removeComment(id: $id) { __typename }
  }
`);

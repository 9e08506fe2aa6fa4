import { useLive, useWrite } from './client.ts';
import { graphql } from './graphql.ts';

const comments = graphql(`
  subscription Comments($issue: ID!) {
    comments(where: { issueId: { eq: $issue } }, orderBy: [{ createdAt: ASC }]) {
      nodes { _id text createdAt authorId author { name } }
    }
  }
`);

const add = graphql(`
  mutation AddComment($issue: ID!, $text: String!) {
    upsertComment(comment: { issue: $issue, text: $text }) { __typename }
  }
`);

const remove = graphql(`
  mutation RemoveComment($id: ID!) {
    removeComment(id: $id) { __typename }
  }
`);

export const useComments = (issue: string) => useLive(comments, { issue }, (result) => result.comments.nodes);

export const useCommentActions = () => ({ add: useWrite(add), remove: useWrite(remove) });

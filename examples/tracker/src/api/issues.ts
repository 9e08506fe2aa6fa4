import { useQuery } from 'urql';
import { conflictFields } from './conflicts.ts';
import { graphql, type ResultOf } from './graphql.ts';

const details = graphql(
  `
  query Issue($where: IssueFilter!) {
    issues(where: $where, first: 1) {
      nodes {
        _id number title description descriptionState status labels assigneeId createdAt updatedAt
        authorId author { name }
        comments(orderBy: [{ createdAt: ASC }]) { nodes { _id _pending text createdAt isMine author { name } } }
        uploads(orderBy: [{ createdAt: ASC }]) { nodes { _id isMine } }
        ...Conflicts
      }
    }
  }
`,
  [conflictFields],
);

export const createIssue = graphql(`
  mutation CreateIssue($fields: IssueInput!) {
    upsertIssue(issue: $fields) { __typename }
  }
`);

/** Pass only the fields that changed, so that edits of different fields merge. */
export const updateIssue = graphql(`
  mutation UpdateIssue($id: ID!, $about: String, $fields: IssueInput!) {
    updateIssue(id: $id, clientMutationId: $about, set: $fields) { __typename }
  }
`);

/** Labels are a set, so those that somebody else adds meanwhile stay. */
export const changeLabels = graphql(`
  mutation ChangeLabels($id: ID!, $about: String, $fields: IssueAdd, $discard: IssueDiscard) {
    updateIssue(id: $id, clientMutationId: $about, add: $fields, discard: $discard) { __typename }
  }
`);

export const removeIssue = graphql(`
  mutation RemoveIssue($id: ID!, $about: String) {
    removeIssue(id: $id, clientMutationId: $about) { __typename }
  }
`);

export type Issue = ResultOf<typeof details>['issues']['nodes'][number];
export type Status = NonNullable<Issue['status']>;

/** Names an issue in a mutation. A refusal hands the title back, though the issue may be deleted by then. */
export const targetOf = ({ _id, title }: Pick<Issue, '_id' | 'title'>) => ({ id: _id, about: title });

/** Names an issue in an address. A new issue has no number until the server gives it one. */
export const keyOf = ({ _id, number }: Pick<Issue, '_id' | 'number'>) => String(number ?? _id);

/** A stored document has each label as a key that begins with a colon. */
export const labelsIn = (stored: unknown) => Object.keys(Object(stored)).map((key) => key.slice(1));

export function useIssue(workspace: string, key: string) {
  const named = /^\d{1,9}$/.test(key) ? { number: { eq: Number(key) } } : { _id: { eq: key } };
  const where = { workspaceId: { eq: workspace }, ...named };
  const [{ data, fetching }] = useQuery({ query: details, variables: { where } });
  // urql keeps the former key's result until it has the next.
  const issue = data?.issues.nodes.find((each) => each._id === key || keyOf(each) === key);
  return { issue, isLoading: fetching || !data };
}

import { useLive, useWrite } from './client.ts';
import { graphql, type ResultOf } from './graphql.ts';

export type Status = ReturnType<typeof graphql.scalar<'Status'>>;
export type Issue = ResultOf<typeof issue>['issues']['nodes'][number];

const issue = graphql(`
  subscription Issue($workspace: ID!, $number: Int!) {
    issues(where: { workspaceId: { eq: $workspace }, number: { eq: $number } }, first: 1) {
      nodes { _id number title description status labels assigneeId authorId author { name } createdAt updatedAt }
    }
  }
`);

const labels = graphql(`
  subscription Labels($workspace: ID!) {
    issuesAggregate(where: { workspaceId: { eq: $workspace } }, groupBy: [labels]) {
      groups { key { labels } }
    }
  }
`);

// The server sets the number, the author and the times.
const create = graphql(`
  mutation CreateIssue($issue: IssueInput!) {
    upsertIssue(issue: $issue) { __typename }
  }
`);

// Sends only what changed, so edits of different fields merge, and so do labels that two people add at once.
const update = graphql(`
  mutation UpdateIssue($id: ID!, $set: IssueInput, $add: IssueAdd, $discard: IssueDiscard) {
    updateIssue(id: $id, set: $set, add: $add, discard: $discard) { __typename }
  }
`);

const remove = graphql(`
  mutation RemoveIssue($id: ID!) {
    removeIssue(id: $id) { __typename }
  }
`);

/** The data is null if the workspace has no such issue. */
export const useIssue = (workspace: string, number: number) =>
  useLive(issue, { workspace, number }, ({ issues }) => issues.nodes[0] ?? null);

/** All labels that the issues of a workspace have. */
export const useLabels = (workspace: string) =>
  useLive(labels, { workspace }, ({ issuesAggregate }) =>
    issuesAggregate.groups.flatMap(({ key }) => key.labels ?? []),
  );

export const useIssueActions = () => ({ create: useWrite(create), update: useWrite(update), remove: useWrite(remove) });

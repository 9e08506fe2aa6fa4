/** Only the server has the history. The client asks it after the browser's earlier writes, and keeps the answer live. */
import { useQuery } from 'urql';
import { graphql, type ResultOf } from './graphql.ts';
import { execute } from './request.ts';
import { userId } from './session.ts';

/** Typing makes many versions of `description`, and dragging many of `rank`, so the server leaves those out. */
export const activityFields = ['title', 'status', 'assignee', 'labels'] as const;

const activity = graphql(`
  query Activity($id: ID!, $paths: [String!], $first: Int!) {
    history(collection: "issues", id: $id, paths: $paths, first: $first) {
      nodes { transaction time writtenAt subject kind paths before after undoes conflicts { path } }
      pageInfo { hasNextPage }
    }
  }
`);

const lastRemoval = graphql(`
  query LastRemoval($id: ID!) {
    history(collection: "issues", id: $id, kind: REMOVED, first: 1) { nodes { transaction subject } }
  }
`);

const undo = graphql(`
  mutation Undo($transaction: ID!) {
    undo(transaction: $transaction) { restored }
  }
`);

export type Version = ResultOf<typeof activity>['history']['nodes'][number];

export const useActivity = (id: string, first: number) =>
  useQuery({ query: activity, variables: { id, first, paths: [...activityFields] } })[0];

/** The browser has answered the deletion itself, so only the history knows its transaction. */
export async function restoreIssue(id: string): Promise<void> {
  const [removal] = (await execute(lastRemoval, { id })).history.nodes;
  if (!removal || removal.subject !== userId) throw new Error('Only the person who deleted it first can restore it.');
  const result = await execute(undo, { transaction: removal.transaction });
  if (result.undo.restored === 0) throw new Error('This issue cannot be restored.');
}

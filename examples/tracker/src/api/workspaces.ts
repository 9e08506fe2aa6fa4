import { useQuery } from 'urql';
import { graphql } from './graphql.ts';
import { userId } from './session.ts';

/** The filter hides a workspace that the user has left before the server knows it. */
const workspaces = graphql(`
  query Workspaces($user: ID!) {
    workspaces(where: { memberships: { some: { userId: { eq: $user } } } }) { nodes { _id name } }
  }
`);

/** One transaction, also offline, so no workspace is ever without its owner. */
export const createWorkspace = graphql(`
  mutation CreateWorkspace($id: ID!, $fields: WorkspaceInput!) {
    upsertWorkspace(workspace: $fields) { __typename }
    upsertMembership(membership: { workspace: $id, role: OWNER }) { __typename }
  }
`);

/** In the order of the user's language. Undefined until they are loaded. */
export function useWorkspaces() {
  const [{ data }] = useQuery({ query: workspaces, variables: { user: userId ?? '' } });
  return data?.workspaces.nodes.toSorted((a, b) => (a.name ?? '').localeCompare(b.name ?? ''));
}

import { useLive, useWrite } from './client.ts';
import { graphql } from './graphql.ts';

// The read rule is the only filter: the server sends the workspaces of which the user is a member.
const workspaces = graphql(`
  subscription Workspaces {
    workspaces(orderBy: [{ name: ASC }]) { nodes { _id name } }
  }
`);

// One transaction, so no workspace is ever without its owner.
const found = graphql(`
  mutation FoundWorkspace($id: ID!, $name: String!) {
    upsertWorkspace(workspace: { _id: $id, name: $name }) { __typename }
    upsertMembership(membership: { workspace: $id, role: OWNER }) { __typename }
  }
`);

export const useWorkspaces = () => useLive(workspaces, {}, (result) => result.workspaces.nodes);

/** Returns a function that creates a workspace, and resolves to its id. */
export function useCreateWorkspace() {
  const write = useWrite(found);
  return async (name: string) => {
    const id = crypto.randomUUID();
    await write({ id, name });
    return id;
  };
}

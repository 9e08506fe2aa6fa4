import { eq, useLiveQuery } from '@tanstack/react-db';
import { newId } from 'tideline/tanstack-db';
import { request } from './client.ts';
import { graphql } from './graphql.ts';
import { userId } from './session.ts';
import { store } from './store.ts';

// One transaction, so no workspace is ever without its owner.
const found = graphql(`
  mutation FoundWorkspace($id: ID!, $name: String!) {
    upsertWorkspace(workspace: { _id: $id, name: $name }) { __typename }
    upsertMembership(membership: { workspace: $id, role: OWNER }) { __typename }
  }
`);

/** Collections catch up one by one, so the browser may still have a workspace that the user has left. */
export const useWorkspaces = () =>
  useLiveQuery({
    query: (q) =>
      q
        .from({ workspace: store.workspaces })
        .innerJoin({ member: store.memberships }, ({ workspace, member }) => eq(workspace._id, member.workspace))
        .where(({ member }) => eq(member.user, userId))
        .orderBy(({ workspace }) => workspace.name, { stringSort: 'locale' })
        .select(({ workspace }) => ({ _id: workspace._id, name: workspace.name })),
  });

/** Resolves to its id. */
export async function createWorkspace(name: string): Promise<string> {
  const id = newId();
  await request(found, { id, name });
  return id;
}

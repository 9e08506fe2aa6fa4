import { useLiveQuery } from '@tanstack/react-db';
import { request } from './client.ts';
import { graphql } from './graphql.ts';
import { store } from './store.ts';

// One transaction, so no workspace is ever without its owner.
const found = graphql(`
  mutation FoundWorkspace($id: ID!, $name: String!) {
    upsertWorkspace(workspace: { _id: $id, name: $name }) { __typename }
    upsertMembership(membership: { workspace: $id, role: OWNER }) { __typename }
  }
`);

export const useWorkspaces = () =>
  useLiveQuery({
    query: (q) =>
      q.from({ workspace: store.workspaces }).orderBy(({ workspace }) => workspace.name, { stringSort: 'locale' }),
  });

/** Resolves to its id. */
export async function createWorkspace(name: string): Promise<string> {
  const id = crypto.randomUUID();
  await request(found, { id, name });
  return id;
}

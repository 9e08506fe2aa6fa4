import { useLive, useWrite } from './client.ts';
import { graphql, type ResultOf } from './graphql.ts';
import { userId } from './session.ts';

export type Role = ReturnType<typeof graphql.scalar<'Role'>>;
export type Member = ResultOf<typeof members>['memberships']['nodes'][number];

// `email` is null for everyone but the user: the field has a read rule of its own.
const members = graphql(`
  subscription Members($workspace: ID!) {
    memberships(where: { workspaceId: { eq: $workspace } }, orderBy: [{ createdAt: ASC }]) {
      nodes { _id role userId user { name email } }
    }
  }
`);

const setRole = graphql(`
  mutation SetRole($id: ID!, $role: Role!) {
    updateMembership(id: $id, set: { role: $role }) { __typename }
  }
`);

const remove = graphql(`
  mutation RemoveMember($id: ID!) {
    removeMembership(id: $id) { __typename }
  }
`);

export const useMembers = (workspace: string) => useLive(members, { workspace }, (result) => result.memberships.nodes);

export const isMe = (member: Member) => member.userId === userId;

export const useMemberActions = () => ({ setRole: useWrite(setRole), remove: useWrite(remove) });

import { useQuery } from 'urql';
import { graphql, type ResultOf } from './graphql.ts';
import { userId } from './session.ts';

/** Only the user's own `email` has a value: the field has a read rule of its own. */
const members = graphql(`
  query Members($workspace: ID!) {
    memberships(where: { workspaceId: { eq: $workspace } }, orderBy: [{ createdAt: ASC }]) {
      nodes { _id role userId user { name email } }
    }
  }
`);

export const updateMember = graphql(`
  mutation UpdateMember($id: ID!, $fields: MembershipInput!) {
    updateMembership(id: $id, set: $fields) { __typename }
  }
`);

export const removeMember = graphql(`
  mutation RemoveMember($id: ID!) {
    removeMembership(id: $id) { __typename }
  }
`);

export type Member = ResultOf<typeof members>['memberships']['nodes'][number];
export type Role = NonNullable<Member['role']>;

/** Undefined until they are loaded. */
export const useMembers = (workspace: string) =>
  useQuery({ query: members, variables: { workspace } })[0].data?.memberships.nodes;

export const isMe = (member: Member) => member.userId === userId;

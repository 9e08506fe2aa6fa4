import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { newId } from 'tideline/client/early';
import { useQuery } from 'urql';
import { graphql } from './graphql.ts';
import type { Role } from './members.ts';
import { execute, request } from './request.ts';

const invitations = graphql(`
  query Invitations($workspace: ID!) {
    invitations(where: { inviter: { is: { workspaceId: { eq: $workspace } } } }, orderBy: [{ until: ASC }]) {
      nodes { _id note role until }
    }
  }
`);

// These are never queued: a link must work when it is copied, and stop working when it is revoked.
const create = graphql(`
  mutation Invite($invitation: InvitationInput!) {
    upsertInvitation(invitation: $invitation) { __typename }
  }
`);

const revoke = graphql(`
  mutation RevokeInvitation($id: ID!) {
    removeInvitation(id: $id) { __typename }
  }
`);

const accept = graphql(`
  mutation AcceptInvitation($code: String!) {
    membership: acceptInvitation(code: $code) { workspaceId }
  }
`);

export const useInvitations = (workspace: string) =>
  useQuery({ query: invitations, variables: { workspace } })[0].data?.invitations.nodes ?? [];

const weekMilliseconds = 7 * 24 * 60 * 60 * 1000;

/** Resolves to the secret code. The server stores only its hash, so other owners cannot learn it. */
export async function invite(fields: { readonly inviter: string; readonly role: Role; readonly note: string }) {
  const code = newId();
  const until = new Date(Date.now() + weekMilliseconds).toISOString();
  await request(create, { invitation: { ...fields, _id: bytesToHex(sha256(utf8ToBytes(code))), until } });
  return code;
}

export const revokeInvitation = (id: string) => request(revoke, { id });

/** Resolves to the id of the workspace. */
export const acceptInvitation = async (code: string) => (await execute(accept, { code })).membership.workspaceId;

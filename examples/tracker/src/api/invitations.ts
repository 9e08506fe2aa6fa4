import { sha256 } from '@noble/hashes/sha2.js';
import { bytesToHex, utf8ToBytes } from '@noble/hashes/utils.js';
import { eq, useLiveQuery } from '@tanstack/react-db';
import { newId } from 'tideline/tanstack-db';
import { request } from './client.ts';
import { graphql } from './graphql.ts';
import type { Role } from './members.ts';
import { store } from './store.ts';

// Requests, and not writes of the store: a link must work when it is copied, and stop working when it is revoked.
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
  useLiveQuery({
    query: (q) =>
      q
        .from({ invitation: store.invitations })
        .innerJoin({ inviter: store.memberships }, ({ invitation, inviter }) => eq(invitation.inviter, inviter._id))
        .where(({ inviter }) => eq(inviter.workspace, workspace))
        .orderBy(({ invitation }) => invitation.until)
        .select(({ invitation }) => invitation),
  }).data;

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
export const acceptInvitation = async (code: string) => (await request(accept, { code })).membership.workspaceId;
